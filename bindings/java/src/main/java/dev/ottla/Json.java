package dev.ottla;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

/** The JSON of the calls. Numbers keep their digits, and bytes are in base64. The reader expects valid JSON. */
final class Json {
    private final String text;
    private int at;

    private Json(String text) { this.text = text; }

    static String write(Object value) {
        if (value == null || value instanceof Number || value instanceof Boolean) return String.valueOf(value);
        if (value instanceof byte[] bytes) return '"' + Base64.getEncoder().encodeToString(bytes) + '"';
        if (value instanceof Fields<?> builder) return write(builder.fields);
        StringJoiner parts = value instanceof Map ? new StringJoiner(",", "{", "}") : new StringJoiner(",", "[", "]");
        if (value instanceof Map<?, ?> map) map.forEach((name, item) -> parts.add(quote(name.toString()) + ":" + write(item)));
        else if (value instanceof Collection<?> items) items.forEach(item -> parts.add(write(item)));
        else if (value instanceof CharSequence) return quote(value.toString());
        else throw new IllegalArgumentException("JSON cannot hold a " + value.getClass().getName());
        return parts.toString();
    }

    private static String quote(String text) {
        StringBuilder quoted = new StringBuilder("\"");
        for (char c : text.toCharArray()) {
            // UTF-8 would turn half a surrogate pair into "?". Escaped, it reaches the broker, which refuses it.
            if (c < ' ' || Character.isSurrogate(c)) quoted.append(String.format("\\u%04x", (int) c));
            else quoted.append(c == '"' || c == '\\' ? "\\" : "").append(c);
        }
        return quoted.append('"').toString();
    }

    static Map<?, ?> parse(String text) { return (Map<?, ?>) new Json(text).value(); }

    /** Skips blanks and separators, and returns the next character. */
    private char peek() {
        while (" \t\r\n,:".indexOf(text.charAt(at)) >= 0) at++;
        return text.charAt(at);
    }

    private Object value() {
        char first = peek();
        int start = at++;
        if (first == '"') return string();
        if (first == '{' || first == '[') {
            Map<Object, Object> members = new LinkedHashMap<>();
            List<Object> items = new ArrayList<>();
            while (first == '{' && peek() != '}') members.put(value(), value());
            while (first == '[' && peek() != ']') items.add(value());
            at++;
            return first == '{' ? members : items;
        }
        while (" \t\r\n,]}".indexOf(text.charAt(at)) < 0) at++;
        return first == 'n' ? null : first == 't' || first == 'f' ? first == 't' : new BigDecimal(text.substring(start, at));
    }

    private String string() {
        StringBuilder found = new StringBuilder();
        for (char c; (c = text.charAt(at++)) != '"'; found.append(c)) {
            if (c != '\\') continue;
            c = text.charAt(at++);
            if (c == 'u') c = (char) Integer.parseInt(text, at, at += 4, 16);
            else c = "\"\\/\b\f\n\r\t".charAt("\"\\/bfnrt".indexOf(c));
        }
        return found.toString();
    }

    /** Turns parsed JSON into a type. A record gets the members that have the names of its components. */
    static Object convert(Object json, Type type) {
        if (json == null) return null;
        if (json instanceof List<?> items && type instanceof ParameterizedType list)
            return items.stream().map(item -> convert(item, list.getActualTypeArguments()[0])).toList();
        if (type == int.class || type == Integer.class) return ((BigDecimal) json).intValueExact();
        if (type == long.class || type == Long.class) return ((BigDecimal) json).longValueExact();
        if (type == Double.class) return ((BigDecimal) json).doubleValue();
        if (type == byte[].class) return Base64.getDecoder().decode((String) json);
        if (!(type instanceof Class<?> record && record.isRecord())) return json;
        RecordComponent[] parts = record.getRecordComponents();
        Object[] values = Arrays.stream(parts).map(p -> convert(((Map<?, ?>) json).get(p.getName()), p.getGenericType())).toArray();
        try {
            return record.getDeclaredConstructor(Arrays.stream(parts).map(RecordComponent::getType).toArray(Class<?>[]::new)).newInstance(values);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("the answer " + json + " is no " + record.getName(), e);
        }
    }
}
