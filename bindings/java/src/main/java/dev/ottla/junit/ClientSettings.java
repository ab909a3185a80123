package dev.ottla.junit;

import dev.ottla.OttlaBroker;
import dev.ottla.Results.ClientOptions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The settings that lead a client to the broker of a test, and the rule by which they replace those of an application. */
final class ClientSettings {
    static final String ADDRESS = "bootstrap.servers";
    static final String PROTOCOL = "security.protocol";
    static final String LOGIN = "sasl.jaas.config";
    static final String REGISTRY = "schema.registry.url";
    /** Kafka Streams has settings for each of its clients, with these prefixes. */
    private static final Pattern STREAMS_PREFIX = Pattern.compile("^((main\\.|restore\\.|global\\.)?consumer|producer|admin)\\.");
    private static final Pattern SECURITY = Pattern.compile("(ssl|sasl)\\..*|org\\.springframework\\.boot\\.ssl\\.SslBundle");
    private static final Pattern REGISTRY_ACCESS =
            Pattern.compile("(schema\\.registry\\.)?((basic|bearer)\\.auth\\..*|proxy\\.(host|port))|schema\\.registry\\.ssl\\..*");

    final String address;
    final String clusterId;
    /** The protocol, the first user's login and the certificate to trust. */
    final Map<String, String> security;
    /** The same for the schema registry, with its address. It is empty for a Kafka of OTTLA_USE. */
    final Map<String, String> registry = new HashMap<>();
    private final List<String> users;

    ClientSettings(OttlaBroker broker, Ottla options) {
        ClientOptions client = broker.clientOptions();
        address = broker.bootstrapServers();
        clusterId = broker.clusterId();
        users = List.of(options.users());
        security = new HashMap<>(client.properties());
        security.remove(ADDRESS);
        security.putIfAbsent(PROTOCOL, "PLAINTEXT");
        if (broker.schemaRegistryUrl() == null) return;
        registry.put(REGISTRY, broker.schemaRegistryUrl());
        if (client.librdkafka().containsKey("sasl.username")) {
            registry.put("basic.auth.credentials.source", "USER_INFO");
            registry.put("basic.auth.user.info", client.librdkafka().get("sasl.username") + ":" + client.librdkafka().get("sasl.password"));
        }
        if (client.caFile() != null)
            registry.putAll(Map.of("schema.registry.ssl.truststore.type", "PEM", "schema.registry.ssl.truststore.location", client.caFile()));
    }

    /** Tells whether all addresses of a text or a list are those of the broker. */
    boolean isBroker(Object addresses) {
        List<String> own = hostsAndPorts(address);
        return own.containsAll(hostsAndPorts(addresses));
    }

    /** A registry with "mock://" lives in the JVM. With OTTLA_USE, ottla has no registry to offer. */
    boolean isHarmlessRegistry(Object urls) {
        if (registry.isEmpty() || urls.toString().matches("\\[?mock://.*")) return true;
        return hostsAndPorts(registry.get(REGISTRY)).containsAll(hostsAndPorts(urls));
    }

    /** A client keeps the login of one of the annotation's users, so that a test can try the ACLs of its application. */
    boolean isLoginOfTest(Object jaasConfig) {
        return users.stream().anyMatch(user -> Stream.of(user.split(":", 2))
                .allMatch(part -> Pattern.compile("=\\s*[\"']?" + Pattern.quote(part) + "[\"'\\s;]").matcher(String.valueOf(jaasConfig)).find()));
    }

    /** Tells whether an entry shows that its map holds the settings of a client. */
    static boolean isSetting(Map.Entry<?, ?> entry) {
        if (!(entry.getKey() instanceof String key && (entry.getValue() instanceof String || entry.getValue() instanceof List))) return false;
        return Stream.of(ADDRESS, "bootstrap.controllers", PROTOCOL, LOGIN, REGISTRY).anyMatch(name -> key.endsWith(name) && name.equals(plain(key)));
    }

    /** Returns the settings of a client as they must be. They may be only a part, which overrides others. */
    Map<Object, Object> redirected(Map<?, ?> given) {
        Map<Object, Object> settings = new HashMap<>(given);
        if (settings.remove("bootstrap.controllers") != null) settings.put(ADDRESS, address);
        settings.replaceAll((key, value) -> switch (value == null ? "" : plain(key)) {
            case ADDRESS -> isBroker(value) ? value : address;
            case PROTOCOL -> security.get(PROTOCOL);
            case REGISTRY -> isHarmlessRegistry(value) ? value : registry.get(REGISTRY);
            default -> value;
        });
        // PLAINTEXT ignores all other settings of security.
        if (!security.get(PROTOCOL).equals("PLAINTEXT") && Stream.of(ADDRESS, PROTOCOL, LOGIN).anyMatch(settings::containsKey)) {
            settings.keySet().removeIf(key -> SECURITY.matcher(plain(key)).matches());
            settings.putAll(security);
            if (isLoginOfTest(given.get(LOGIN))) {
                settings.put(LOGIN, given.get(LOGIN));
                if (given.containsKey("sasl.mechanism")) settings.put("sasl.mechanism", given.get("sasl.mechanism"));
            }
        }
        if (!registry.isEmpty() && settings.get(REGISTRY) != null && !settings.get(REGISTRY).toString().contains("mock://")) {
            settings.keySet().removeIf(key -> REGISTRY_ACCESS.matcher(plain(key)).matches());
            settings.putAll(registry);
            if (given.get("basic.auth.user.info") instanceof String user && users.contains(user)) settings.put("basic.auth.user.info", user);
        }
        return settings;
    }

    private static String plain(Object key) { return key instanceof String name ? STREAMS_PREFIX.matcher(name).replaceFirst("") : ""; }

    private static List<String> hostsAndPorts(Object addresses) {
        return Stream.of(addresses.toString().replaceAll("[\\[\\]\\s]", "").split(","))
                .map(address -> address.replaceAll("^\\w+://(.*@)?|/$", "").replace("localhost:", "127.0.0.1:")).toList();
    }
}
