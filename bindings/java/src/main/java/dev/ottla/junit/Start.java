package dev.ottla.junit;

import dev.ottla.OttlaBroker;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Properties;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.springframework.core.io.DefaultResourceLoader;

/** Reads an annotation, with its placeholders and with the names that it shares with {@code @EmbeddedKafka}, as the start of a broker. */
final class Start {
    /** False when OTTLA_USE names a real Kafka. */
    static final boolean IS_OTTLA = System.getenv().getOrDefault("OTTLA_USE", "").isEmpty();
    final Ottla options;
    final int brokers;
    /** The topics in the form of the option {@code --topic}. */
    final List<String> topics;
    private final UnaryOperator<String> placeholders;

    Start(Ottla options, UnaryOperator<String> placeholders) {
        this.options = options;
        this.placeholders = placeholders;
        if (options.brokers() != 1 && options.count() != 1 && options.brokers() != options.count())
            throw new IllegalArgumentException("count of @Ottla is another name for brokers; give only one of them");
        if (options.partitions() < 1 && options.partitions() != -1)
            throw new IllegalArgumentException("partitions of @Ottla must be at least 1, received " + options.partitions());
        brokers = options.brokers() == 1 ? options.count() : options.brokers();
        topics = Stream.of(options.topics()).map(this::topic).distinct().toList();
    }

    dev.ottla.Ottla.Builder builder() {
        var builder = dev.ottla.Ottla.builder().topics(topics.toArray(String[]::new)).brokers(brokers);
        // Of two values for a property, the later one counts.
        if (options.partitions() > 0 && IS_OTTLA) builder.config("num.partitions", options.partitions());
        Properties properties = brokerProperties();
        properties.forEach((name, value) -> builder.config((String) name, value));
        if (Arrays.stream(options.ports()).anyMatch(port -> port != 0)) {
            if (brokers > 1) throw new IllegalArgumentException("ports of @Ottla is for a single broker; a cluster takes free ports");
            if (options.ports().length > 1) throw new IllegalArgumentException("ports of @Ottla must have one port for its one broker");
            if (!properties.containsKey("listeners")) builder.arguments("--port=" + portOrFree(options.ports()[0]));
        }
        checkListeners(properties.getProperty("listeners", ""));
        builder.arguments(options.arguments());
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
        if (options.containers()) builder.containers();
        return builder;
    }

    /** Spring's broker ignores {@code ports} in KRaft mode, so a moved class may name a port that is taken. */
    private static int portOrFree(int port) {
        if (!Embedded.IS_AVAILABLE || port < 0 || port > 0xffff) return port;
        try {
            new ServerSocket(port, 0, InetAddress.getLoopbackAddress()).close();
            return port;
        } catch (IOException e) {
            System.err.println("ottla: the port " + port + " of @Ottla is in use, so the broker takes a free one; you can remove ports");
            return 0;
        }
    }

    private static void checkListeners(String listeners) {
        for (OttlaBroker other : SharedBroker.STARTED.toArray(OttlaBroker[]::new)) {
            String port = other.isClosed() ? "" : other.bootstrapServers().replaceAll(".*:", "");
            if (!port.isEmpty() && listeners.matches("(?s).*:" + port + "\\b.*"))
                throw new IllegalStateException("the broker of another class, perhaps in a cached Spring context, has the port " + port
                        + "; remove listeners from brokerProperties of @Ottla, or give that class @DirtiesContext");
        }
    }

    private String topic(String given) {
        String topic = placeholders.apply(given);
        String[] parts = topic.split(":", 3);
        if (parts[0].contains("${"))
            throw new IllegalArgumentException("the topic " + given + " of @Ottla has a placeholder without a value; only a Spring context gives values");
        if (options.partitions() < 0 || parts.length > 1 && !parts[1].isEmpty()) return topic;
        return parts[0] + ":" + options.partitions() + (parts.length > 2 ? ":" + parts[2] : "");
    }

    private Properties brokerProperties() {
        Properties properties = new Properties();
        String location = placeholders.apply(options.brokerPropertiesLocation());
        try {
            if (!location.isBlank()) properties.load(new StringReader(resource(location)));
            properties.replaceAll((name, value) -> placeholders.apply((String) value));
            for (String line : options.brokerProperties()) properties.load(new StringReader(placeholders.apply(line)));
        } catch (IOException e) {
            throw new IllegalArgumentException("brokerPropertiesLocation of @Ottla cannot be read: " + e.getMessage(), e);
        }
        return properties;
    }

    /** Reads a properties file as Java does, unless it begins with a byte order mark. */
    private static String resource(String location) throws IOException {
        try (InputStream content = new DefaultResourceLoader().getResource(location).getInputStream()) {
            byte[] bytes = content.readAllBytes();
            String text = new String(bytes, "ISO-8859-1");
            if (text.startsWith("\u00ef\u00bb\u00bf")) return new String(bytes, "UTF-8").substring(1);
            return text.startsWith("\u00ff\u00fe") || text.startsWith("\u00fe\u00ff") ? new String(bytes, "UTF-16") : text;
        } catch (NoClassDefFoundError e) {
            throw new IOException("it needs spring-core on the class path; config takes properties without it", e);
        }
    }
}
