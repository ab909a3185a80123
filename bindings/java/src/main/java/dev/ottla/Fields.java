package dev.ottla;

import java.util.LinkedHashMap;
import java.util.Map;

/** The base of the builders. It collects the fields of a call; the broker checks them. */
abstract class Fields<Self> {
    final Map<String, Object> fields = new LinkedHashMap<>();

    @SuppressWarnings("unchecked")
    final Self set(String name, Object value) {
        if (value == null) fields.remove(name);
        else fields.put(name, value);
        return (Self) this;
    }
}
