package dev.ottla.junit;

import static dev.ottla.junit.ClientSettings.ADDRESS;
import static dev.ottla.junit.ClientSettings.REGISTRY;
import static dev.ottla.junit.Reachable.is;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.*;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Leads the settings and factories in a bean to the broker of the test, and rejects clients that were built for another server. */
final class Clients {
    private static final String CORE = "org.springframework.kafka.core.";
    private static final List<String> BUILT_CLIENTS = Stream.of("producer.KafkaProducer", "consumer.KafkaConsumer",
            "consumer.KafkaShareConsumer", "admin.KafkaAdminClient").map("org.apache.kafka.clients."::concat).toList();
    private final ClientSettings settings;
    private final String beanName;
    private final Predicate<Object> isOtherBean;

    Clients(ClientSettings settings, String beanName, Predicate<Object> isOtherBean) {
        this.settings = settings;
        this.beanName = beanName;
        this.isOtherBean = isOtherBean;
    }

    /** Throws IllegalStateException when the bean holds something that it cannot redirect. */
    void redirect(Object bean) {
        List<Object> factories = new ArrayList<>();
        Reachable.visit(bean, found -> {
            if (found != bean && isOtherBean.test(found) || found instanceof Clients) return false;
            if (BUILT_CLIENTS.stream().anyMatch(type -> is(found, type))) return checkClient(found);
            if (found instanceof Map<?, ?> map) redirectMap(map);
            else if (is(found, CORE + "KafkaResourceFactory") || !factoryKind(found).isEmpty()) factories.add(found);
            else checkRegistryClient(found);
            return true;
        });
        for (Object factory : factories) if (!isMock(factory)) redirectFactory(factory);
    }

    @SuppressWarnings("unchecked")
    private void redirectMap(Map<?, ?> map) {
        Map<Object, Object> given = new HashMap<>();
        if (map instanceof Properties withDefaults) withDefaults.stringPropertyNames().forEach(name -> given.put(name, withDefaults.getProperty(name)));
        List<Map.Entry<?, ?>> entries = (List<Map.Entry<?, ?>>) Reachable.items(map);
        if (Stream.concat(entries.stream(), given.entrySet().stream()).noneMatch(ClientSettings::isSetting)) return;
        entries.forEach(entry -> given.put(entry.getKey(), entry.getValue()));
        if (given.get("apicurio.registry.url") instanceof String url) throw rejection("has the Apicurio registry " + url + ", which ottla cannot replace");
        Map<Object, Object> redirected = settings.redirected(given);
        if (redirected.equals(given)) return;
        try {
            map.keySet().retainAll(redirected.keySet());
            ((Map<Object, Object>) map).putAll(redirected);
        } catch (UnsupportedOperationException immutable) {
            throw rejection("has " + differences(given, redirected) + " in a map that cannot be changed");
        }
    }

    /** The maps of the factory are redirected already. This covers an address from a supplier, the default address, and later changes. */
    private void redirectFactory(Object factory) {
        if (is(factory, CORE + "KafkaResourceFactory")) call(factory, "setBootstrapServersSupplier", (Supplier<String>) () -> settings.address);
        String kind = factoryKind(factory);
        Map<?, ?> given;
        try {
            given = (Map<?, ?>) call(factory, "getConfigurationProperties");
        } catch (UnsupportedOperationException hidden) {
            given = Map.of();
        }
        if (!given.containsKey(ADDRESS)) throw rejection("has a " + kind + "Factory that does not tell its settings by getConfigurationProperties()");
        Map<Object, Object> redirected = settings.redirected(given);
        if (is(factory, CORE + "DefaultKafka" + kind + "Factory")) {
            if (!redirected.equals(given)) call(factory, "updateConfigs", redirected);
            given = (Map<?, ?>) call(factory, "getConfigurationProperties");
            redirected = settings.redirected(given);
            checkEachClient(factory, kind);
            List<String> getters = kind.equals("Producer") ? List.of("getKeySerializerSupplier", "getValueSerializerSupplier")
                    : List.of("getKeyDeserializer", "getValueDeserializer");
            for (String getter : getters) checkSerializer(factory, getter);
        }
        if (!redirected.equals(given)) throw rejection("has " + differences(given, redirected) + " in a " + factory.getClass().getName());
    }

    private void checkSerializer(Object factory, String getter) {
        Object serializer;
        try {
            serializer = call(factory, getter);
            if (serializer instanceof Supplier<?> supplier) serializer = supplier.get();
        } catch (RuntimeException notReady) {
            // The serializer is checked with the first client.
            return;
        }
        if (serializer != null) redirect(serializer);
    }

    /** A template or a listener can override the settings of its factory at any time, so the factory shows each new client first. */
    private void checkEachClient(Object factory, String kind) {
        for (Object known : (List<?>) call(factory, "getPostProcessors"))
            if (Proxy.isProxyClass(known.getClass()) && Proxy.getInvocationHandler(known) instanceof NewClientCheck) return;
        Class<?> type = ClassUtils.resolveClassName(CORE + kind + "PostProcessor", factory.getClass().getClassLoader());
        call(factory, "addPostProcessor", Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, new NewClientCheck(this)));
    }

    private record NewClientCheck(Clients clients) implements InvocationHandler {
        @Override
        public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
            if (method.isDefault()) return InvocationHandler.invokeDefault(proxy, method, arguments);
            if (method.getName().equals("equals")) return proxy == arguments[0];
            if (!method.getName().equals("apply")) return method.invoke(this, arguments);
            clients.redirect(arguments[0]);
            return arguments[0];
        }
    }

    /** A built client has read its settings, so it is too late to change them. Returns false, because all its parts are checked. */
    private boolean checkClient(Object client) {
        try {
            Reachable.visit(client, part -> {
                if (part != client && isOtherBean.test(part) || is(part, CORE + "KafkaResourceFactory")) return false;
                checkRegistryClient(part);
                List<String> addresses = addressesIn(part);
                if (!addresses.isEmpty() && !settings.isBroker(addresses))
                    throw rejection("has a " + client.getClass().getSimpleName() + " that was built for " + String.join(",", addresses));
                return true;
            });
        } catch (IllegalStateException failure) {
            // Nobody else would close it, and its thread would go on to that server.
            try {
                call(client, "close", Duration.ZERO);
            } catch (RuntimeException e) {
                failure.addSuppressed(e);
            }
            throw failure;
        }
        return false;
    }

    /** A client knows its brokers as a Cluster. Since Kafka 4.4 it may look up its first addresses later, and keeps them apart till then. */
    private List<String> addressesIn(Object part) {
        if (is(part, "org.apache.kafka.clients.BootstrapConfiguration")) {
            List<String> addresses = new ArrayList<>();
            Reachable.visit(part, found -> !(found instanceof List<?> list && addresses.addAll(list.stream().map(String::valueOf).toList())));
            return addresses;
        }
        if (!is(part, "org.apache.kafka.common.Cluster") || settings.clusterId.equals(call(call(part, "clusterResource"), "clusterId"))) return List.of();
        return ((List<?>) call(part, "nodes")).stream().map(node -> call(node, "host") + ":" + call(node, "port")).toList();
    }

    /** Confluent's clients and serializers keep their addresses in a UrlList. Some libraries have it in a package of their own. */
    private void checkRegistryClient(Object part) {
        if (part.getClass().getName().endsWith(".schemaregistry.client.rest.utils.UrlList") && !settings.isHarmlessRegistry(call(part, "current")))
            throw rejection("has a client of the schema registry that was built for " + call(part, "current").toString().replaceAll("//.*@", "//"));
    }

    private static String factoryKind(Object found) {
        return is(found, CORE + "ProducerFactory") ? "Producer" : is(found, CORE + "ConsumerFactory") ? "Consumer" : "";
    }

    /** A mock builds no client, and a test may verify that nobody has called it. Mockito runs no constructor, so a mock of a class is empty. */
    private static boolean isMock(Object factory) {
        if (factory.getClass().getName().matches(".*\\$MockitoMock\\$.*|org\\.springframework\\.kafka\\.mock\\..*")) return true;
        return is(factory, CORE + "KafkaResourceFactory") && Reachable.content(factory).stream().allMatch(Objects::isNull);
    }

    /** Names the settings that differ. Only addresses are shown, because other values may be passwords. */
    private static String differences(Map<?, ?> given, Map<?, ?> redirected) {
        return String.join(", ", Stream.concat(given.keySet().stream(), redirected.keySet().stream()).distinct()
                .filter(key -> !Objects.equals(given.get(key), redirected.get(key)))
                .map(key -> !given.containsKey(key) ? "no " + key
                        : key.equals(ADDRESS) || key.equals(REGISTRY) ? key + "=" + given.get(key).toString().replaceAll("//.*@", "//") : "its own " + key)
                .sorted().toList());
    }

    private IllegalStateException rejection(String problem) {
        return new IllegalStateException("@Ottla cannot redirect the bean \"" + beanName + "\" to the broker of the test: it " + problem
                + ". Build it from the properties spring.kafka.*, replace it in the test, or name it in @Ottla(untouched = ...).");
    }

    /** Calls a public method of a class that the jar is not compiled with. */
    static Object call(Object target, String name, Object... arguments) {
        Method method = Stream.of(target.getClass().getMethods())
                .filter(found -> found.getName().equals(name) && found.getParameterCount() == arguments.length)
                .filter(found -> arguments.length == 0 || found.getParameterTypes()[0].isInstance(arguments[0])).findFirst()
                .orElseThrow(() -> new UnsupportedOperationException(target.getClass().getName() + " has no method " + name));
        ReflectionUtils.makeAccessible(method);
        return ReflectionUtils.invokeMethod(method, target, arguments);
    }
}
