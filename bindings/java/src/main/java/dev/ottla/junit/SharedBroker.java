package dev.ottla.junit;

import dev.ottla.OttlaBroker;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Locale;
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
        for (Method member : Ottla.class.getDeclaredMethods()) {
            if (isFlag(member, options)) builder.arguments("--" + member.getName().replaceAll("[A-Z]", "-$0").toLowerCase(Locale.ROOT));
        }
        this.options = options;
        broker = builder.start();
        scopes = new Scopes(broker);
        STARTED.add(broker);
    }

    /** True for a boolean member that is set. Each is a flag of ottla, such as {@code --like-kafka}; only {@code clear} is not. */
    private static boolean isFlag(Method member, Ottla options) {
        try {
            return !member.getName().equals("clear") && Boolean.TRUE.equals(member.invoke(options));
        } catch (ReflectiveOperationException error) {
            throw new IllegalStateException(error);
        }
    }

    /** Ends the start of an application that lives as long as the broker. Only the first call that succeeds does this work. */
    synchronized void prepare(Runnable finishStart) {
        if (isPrepared) return;
        finishStart.run();
        scopes.handTo(scopes.root);
        isPrepared = true;
    }
}
