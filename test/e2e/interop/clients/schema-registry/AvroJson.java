import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.avro.AvroSchema;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.avro.AvroSchemaUtils;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericDatumReader;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericDatumWriter;
import org.apache.flink.avro.shaded.org.apache.avro.io.EncoderFactory;

/** For each line SCHEMA TAB JSON, prints the payload and the JSON, with the functions that Confluent's console tools call. */
public class AvroJson {
  public static void main(String[] arguments) throws Exception {
    for (String line : new String(System.in.readAllBytes(), StandardCharsets.UTF_8).split("\n")) {
      String[] parts = line.split("\t");
      AvroSchema schema = new AvroSchema(parts[0]);
      // This old release converts logical types by default; the current one does not.
      Object value = AvroSchemaUtils.toObject(parts[1], schema, new GenericDatumReader<>(schema.rawSchema()));
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      new GenericDatumWriter<Object>(schema.rawSchema()).write(value, EncoderFactory.get().directBinaryEncoder(bytes, null));
      System.out.print(HexFormat.of().formatHex(bytes.toByteArray()) + "\t");
      System.out.write(AvroSchemaUtils.toJson(value));
      System.out.println();
    }
  }
}
