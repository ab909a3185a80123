package dev.ottla.junit;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Sets the system properties that {@code @EmbeddedKafka} sets, but only while a test class runs. The cached context of a class with that
 * annotation reads them again later, so it must find its own address there.
 */
final class SystemProperties {
    /** The running classes. Each is true when it runs beside others. */
    private static final Map<Class<?>, Boolean> RUNNING = new HashMap<>();
    /** The brokers of those classes. The last one counts. */
    private static final Map<Class<?>, SharedBroker> BROKERS = new LinkedHashMap<>();
    private static final Map<String, Change> CHANGES = new HashMap<>();

    private record Change(String before, String after) {}

    private SystemProperties() {}

    static synchronized void begin(Class<?> testClass, boolean isConcurrent) { RUNNING.put(testClass, isConcurrent); }

    /** Names the broker of a class, if that class is running. */
    static synchronized void point(Class<?> testClass, SharedBroker shared) {
        if (!RUNNING.containsKey(testClass)) return;
        BROKERS.remove(testClass);
        BROKERS.put(testClass, shared);
        update();
    }

    static synchronized void end(Class<?> testClass) {
        RUNNING.remove(testClass);
        BROKERS.remove(testClass);
        update();
    }

    private static void update() {
        // A value that somebody else has set meanwhile is theirs.
        CHANGES.entrySet().removeIf(entry -> !entry.getValue().after().equals(System.getProperty(entry.getKey())));
        Map<String, String> wanted = new HashMap<>();
        BROKERS.forEach((testClass, shared) -> {
            // A class that runs beside others must not lead their clients to its broker.
            boolean isAlone = !RUNNING.get(testClass);
            String address = shared.broker.bootstrapServers(), other = shared.options.bootstrapServersProperty();
            if (isAlone || valueOfOthers(Embedded.ADDRESS_PROPERTY) == null) wanted.put(Embedded.ADDRESS_PROPERTY, address);
            if (isAlone && !other.isBlank()) wanted.put(other, address);
        });
        CHANGES.forEach((name, change) -> {
            if (wanted.containsKey(name)) return;
            if (change.before() == null) System.clearProperty(name);
            else System.setProperty(name, change.before());
        });
        CHANGES.keySet().retainAll(wanted.keySet());
        wanted.forEach((name, address) -> {
            CHANGES.put(name, new Change(valueOfOthers(name), address));
            System.setProperty(name, address);
        });
    }

    private static String valueOfOthers(String name) { return CHANGES.containsKey(name) ? CHANGES.get(name).before() : System.getProperty(name); }
}
