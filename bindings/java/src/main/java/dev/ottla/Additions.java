package dev.ottla;

import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Holds a further value for each instance of a record. A new component would break the constructors and patterns of existing programs. */
final class Additions<R extends Record, V> {
    private final Map<WeakReference<R>, V> values = new ConcurrentHashMap<>();

    R add(R owner, V value) {
        values.keySet().removeIf(key -> key.get() == null);
        if (value != null) values.put(new WeakReference<>(owner), value);
        return owner;
    }

    V of(R owner, V otherwise) {
        return values.entrySet().stream().filter(entry -> entry.getKey().get() == owner).map(Map.Entry::getValue).findAny().orElse(otherwise);
    }
}
