import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.avro.AvroSchema;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.CachedSchemaRegistryClient;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.rest.exceptions.RestClientException;
import org.apache.flink.avro.shaded.org.apache.avro.Schema;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericData;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericDatumReader;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericDatumWriter;
import org.apache.flink.avro.shaded.org.apache.avro.io.DecoderFactory;
import org.apache.flink.avro.shaded.org.apache.avro.io.EncoderFactory;
import org.apache.flink.formats.avro.registry.confluent.ConfluentSchemaRegistryCoder;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Confluent's Java client and Flink's serializer: registers, writes, reads with a newer schema, and is rejected. */
public class Flink {
  private static final String TOPIC = "flink";
  private static final String SUBJECT = TOPIC + "-value";
  private static final String NAME = "{\"name\":\"name\",\"type\":\"string\"}";

  private static Schema user(String fields) {
    return new Schema.Parser().parse("{\"type\":\"record\",\"name\":\"User\",\"fields\":[" + fields + "]}");
  }

  public static void main(String[] arguments) throws Exception {
    Properties properties = new Properties();
    properties.putAll(Map.of("bootstrap.servers", arguments[0], "group.id", TOPIC, "auto.offset.reset", "earliest"));
    CachedSchemaRegistryClient client = new CachedSchemaRegistryClient(arguments[1], 100);
    ConfluentSchemaRegistryCoder coder = new ConfluentSchemaRegistryCoder(SUBJECT, client);
    Schema first = user(NAME);
    Schema second = user(NAME + ",{\"name\":\"age\",\"type\":\"int\",\"default\":7}");

    try (KafkaProducer<byte[], byte[]> producer =
        new KafkaProducer<>(properties, new ByteArraySerializer(), new ByteArraySerializer())) {
      for (Schema schema : List.of(first, second)) {
        GenericData.Record user = new GenericData.Record(schema);
        user.put("name", schema == first ? "Ada" : "Bob");
        if (schema == second) user.put("age", 40);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        coder.writeSchema(schema, bytes);
        new GenericDatumWriter<Object>(schema).write(user, EncoderFactory.get().directBinaryEncoder(bytes, null));
        producer.send(new ProducerRecord<>(TOPIC, bytes.toByteArray())).get();
      }
    }

    List<Object> users = new ArrayList<>();
    try (KafkaConsumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(properties, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.subscribe(List.of(TOPIC));
      while (users.size() < 2) {
        for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofSeconds(20))) {
          ByteArrayInputStream bytes = new ByteArrayInputStream(record.value());
          Schema writer = coder.readSchema(bytes);
          users.add(new GenericDatumReader<Object>(writer, second)
              .read(null, DecoderFactory.get().directBinaryDecoder(bytes, null)));
        }
      }
    }
    System.out.println("flink " + users + " " + client.getAllVersions(SUBJECT));
    AvroSchema incompatible = new AvroSchema(user(NAME + ",{\"name\":\"mail\",\"type\":\"string\"}"));
    System.out.println("compatible " + client.testCompatibility(SUBJECT, incompatible));
    try {
      client.register(SUBJECT, incompatible);
    } catch (RestClientException error) {
      System.out.println("rejected " + error.getStatus());
    }
  }
}
