package example;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.avro.AvroSchema;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.CachedSchemaRegistryClient;
import org.apache.kafka.common.serialization.Serializer;

/** Registers a schema for its topic with Confluent's client, as Confluent's serializers do, and writes the text as it is. */
public final class RegisteringSerializer implements Serializer<String> {
    private CachedSchemaRegistryClient registry;

    public RegisteringSerializer() {}

    RegisteringSerializer(String url) {
        configure(Map.of("schema.registry.url", url), false);
    }

    @Override
    public void configure(Map<String, ?> settings, boolean isKey) {
        if (registry == null) registry = new CachedSchemaRegistryClient((String) settings.get("schema.registry.url"), 10, settings);
    }

    @Override
    public byte[] serialize(String topic, String text) {
        try {
            registry.register(topic + "-value", new AvroSchema("\"string\""));
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
