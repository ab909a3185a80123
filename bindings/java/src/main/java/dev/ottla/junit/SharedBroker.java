package dev.ottla.junit;

import dev.ottla.OttlaBroker;
import java.nio.file.Path;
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
    private boolean isPrepared;

    SharedBroker(Ottla options) {
        var builder = dev.ottla.Ottla.builder().topics(options.topics()).brokers(options.brokers()).arguments(options.arguments());
        for (String property : options.config()) builder.arguments("--override=" + property);
        for (String user : options.users()) {
            String[] parts = user.split(":", 2);
            if (parts.length < 2) throw new IllegalArgumentException("a user of @Ottla must be name:password, received " + user);
            builder.user(parts[0], parts[1]);
        }
        if (!options.seed().isEmpty()) builder.seed(Path.of(options.seed()));
        if (options.tls()) builder.tls();
        if (options.acls()) builder.acls();
        if (options.likeKafka()) builder.likeKafka();
        this.options = options;
        broker = builder.start();
        scopes = new Scopes(broker);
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
