package dev.ottla.junit;

import dev.ottla.ClearOptions;
import dev.ottla.OttlaBroker;
import dev.ottla.Results.ClusterNode;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;

/** The broker of an annotation, and the lock by which its tests take turns. */
record SharedBroker(Ottla options, OttlaBroker broker, ReentrantLock turn) {
    /** The brokers of all annotations. A field that holds another broker belongs to the test. */
    static final Set<OttlaBroker> STARTED = Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));
    /** A real Kafka has no doctor, and no nodes that a test could have stopped. */
    static final boolean IS_OTTLA = System.getenv().getOrDefault("OTTLA_USE", "").isEmpty();

    static SharedBroker start(Ottla options) {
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
        OttlaBroker broker = builder.start();
        STARTED.add(broker);
        return new SharedBroker(options, broker, new ReentrantLock());
    }

    /** Undoes the work of the last test. */
    void reset() {
        if (options.brokers() > 1 && IS_OTTLA) {
            broker.heal();
            for (ClusterNode node : broker.nodes()) if (node.state().equals("paused")) broker.resume(node.id());
            // A node is ready only when a majority runs, so all must start at once.
            broker.nodes().stream().filter(node -> node.state().equals("stopped"))
                    .map(node -> CompletableFuture.runAsync(() -> broker.start(node.id()), task -> new Thread(task).start()))
                    .toList().forEach(CompletableFuture::join);
        }
        broker.clear(options.seed().isEmpty() ? new ClearOptions() : new ClearOptions().reseed());
    }
}
