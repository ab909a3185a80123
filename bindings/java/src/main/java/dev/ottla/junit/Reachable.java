package dev.ottla.junit;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.*;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Visits the objects that an object holds in its fields and collections. Kafka has no hook for the creation of a client, and a client
 * does not tell its address, so this is the only way to find the clients of a bean. It knows no field by name.
 */
final class Reachable {
    private static final int MAX_DEPTH = 24;
    /** These libraries are large, and hold no Kafka client that is not also reached in another way. */
    private static final Pattern NOT_ENTERED = Pattern.compile("(java|javax|jakarta|jdk|sun|com\\.sun|ch\\.qos|com\\.fasterxml|tools\\.jackson"
            + "|io\\.(micrometer|netty)|net\\.bytebuddy|org\\.(slf4j|hibernate|mockito|junit)|org\\.apache\\.(logging|catalina|tomcat|avro)"
            + "|org\\.apache\\.kafka\\.common\\.(config|metrics))\\..*|org\\.springframework\\.(?!.*(kafka|cloud\\.stream\\.binder)).*");
    private static final ClassValue<List<Field>> FIELDS = new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
            if (type.getSuperclass() == null || NOT_ENTERED.matcher(type.getName()).matches()) return List.of();
            List<Field> fields = new ArrayList<>(get(type.getSuperclass()));
            try {
                for (Field field : type.getDeclaredFields())
                    if (!Modifier.isStatic(field.getModifiers()) && !field.getType().isPrimitive() && field.trySetAccessible()) fields.add(field);
            } catch (LinkageError missingLibrary) {
                // A field has the type of an optional library that the project lacks.
            }
            return fields;
        }
    };

    private Reachable() {}

    /** Calls the visitor once for each object, the nearest first. The visitor returns false to leave out the content of an object. */
    static void visit(Object root, Predicate<Object> visitor) {
        Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        List<Object> level = List.of(root);
        for (int depth = 0; depth < MAX_DEPTH; depth++) {
            List<Object> next = new ArrayList<>();
            for (Object found : level)
                if (found != null && !(found instanceof String) && seen.add(found) && visitor.test(found)) next.addAll(content(found));
            level = next;
        }
    }

    /** Returns the entries of one of the JDK's maps, or the items of one of its collections. Others might load them from a database. */
    static List<?> items(Object container) {
        if (!container.getClass().getName().startsWith("java.")) return List.of();
        while (true) {
            try {
                return new ArrayList<>(container instanceof Map<?, ?> map ? map.entrySet() : (Collection<?>) container);
            } catch (ConcurrentModificationException | ArrayIndexOutOfBoundsException changedMeanwhile) {
                Thread.onSpinWait();
            }
        }
    }

    static List<?> content(Object holder) {
        if (holder instanceof Object[] array) return Arrays.asList(array);
        if (holder instanceof Optional<?> optional) return optional.stream().toList();
        if (holder instanceof AtomicReference<?> reference) return Collections.singletonList(reference.get());
        List<Object> values = new ArrayList<>();
        if (holder instanceof Map || holder instanceof Collection)
            for (Object item : items(holder)) values.add(item instanceof Map.Entry<?, ?> entry ? entry.getValue() : item);
        try {
            for (Field field : FIELDS.get(holder.getClass())) values.add(field.get(holder));
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
        return values;
    }

    /** Tells whether an object has a class or an interface of this name. The jar is compiled without Kafka's and Boot's classes. */
    static boolean is(Object object, String typeName) { return TYPE_NAMES.get(object.getClass()).contains(typeName); }

    private static final ClassValue<Set<String>> TYPE_NAMES = new ClassValue<>() {
        @Override
        protected Set<String> computeValue(Class<?> type) {
            Set<String> names = new HashSet<>(Set.of(type.getName()));
            if (type.getSuperclass() != null) names.addAll(get(type.getSuperclass()));
            for (Class<?> implemented : type.getInterfaces()) names.addAll(get(implemented));
            return names;
        }
    };
}
