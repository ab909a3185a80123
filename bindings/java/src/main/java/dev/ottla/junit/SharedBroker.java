package dev.ottla.junit;

import dev.ottla.OttlaBroker;
import java.time.Duration;
import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;

/** The broker of an annotation, and the scopes of its tests. */
final class SharedBroker {
    /** The brokers of all annotations. A field that holds another broker belongs to the test. */
    static final Set<OttlaBroker> STARTED = Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));
    final Ottla options;
    final OttlaBroker broker;
    final Scopes scopes;
    /** The broker as an EmbeddedKafkaBroker; null without spring-kafka-test. */
    final Embedded embedded;
    /** True when the tests get {@link #embedded}. They do not when they have an EmbeddedKafkaBroker of their own. */
    volatile boolean standsIn;
    private boolean isPrepared;

    SharedBroker(Start start) {
        options = start.options;
        if (options.restoreTimeoutMs() < 0) throw new IllegalArgumentException("restoreTimeoutMs of @Ottla must not be negative");
        broker = start.builder().start();
        embedded = Embedded.IS_AVAILABLE ? EmbeddedAdapter.of(broker, start) : null;
        scopes = new Scopes(broker, Duration.ofMillis(options.restoreTimeoutMs()), embedded == null ? () -> {} : embedded::forgetRemovedTopics);
        STARTED.add(broker);
    }

    /** Ends the start of an application that lives as long as the broker. Only the first call that succeeds does this work. */
    synchronized void prepare(Runnable finishStart) {
        if (isPrepared) return;
        finishStart.run();
        scopes.handTo(scopes.root);
        isPrepared = true;
    }
}
