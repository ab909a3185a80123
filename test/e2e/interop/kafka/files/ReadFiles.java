import java.io.ByteArrayInputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import org.apache.kafka.tools.consumer.group.CsvUtils;

/** Reads each line `KIND BASE64` of a file as Java and Kafka's tools do, and prints the result or the error as JSON. */
public class ReadFiles {
  public static void main(String[] args) throws Exception {
    JsonMapper json = JsonMapper.builder().enable(JsonWriteFeature.ESCAPE_NON_ASCII).build();
    for (String line : Files.readAllLines(Path.of(args[0]))) {
      String[] parts = line.split(" ", -1);
      Object result;
      try {
        result = Map.of("value", read(parts[0], Base64.getDecoder().decode(parts[1])));
      } catch (Exception thrown) {
        Throwable error = thrown instanceof InvocationTargetException ? thrown.getCause() : thrown;
        result = Map.of("error", error.toString());
      }
      System.out.println(json.writeValueAsString(result));
    }
  }

  static Object read(String kind, byte[] bytes) throws Exception {
    String text = new String(bytes, StandardCharsets.UTF_8);
    switch (kind) {
      case "properties":
        Properties properties = new Properties();
        properties.load(new ByteArrayInputStream(bytes));
        return properties;
      case "deletions":
        return call("DeleteRecordsCommand", "parseOffsetJsonStringWithoutDedup", text);
      case "topics":
        return call("reassign.ReassignPartitionsCommand", "parseTopicsData", text);
      case "plan":
        return ((Map.Entry<?, ?>) call("reassign.ReassignPartitionsCommand", "parsePartitionReassignmentData", text)).getKey();
      default:
        CsvUtils.CsvRecordWithGroup row = CsvUtils.readerFor(CsvUtils.CsvRecordWithGroup.class).readValue(text);
        return List.of(String.valueOf(row.getGroup()), String.valueOf(row.getTopic()), row.getPartition(), row.getOffset());
    }
  }

  static Object call(String className, String name, String text) throws Exception {
    Method method = Class.forName("org.apache.kafka.tools." + className).getDeclaredMethod(name, String.class);
    method.setAccessible(true);
    return method.invoke(null, text);
  }
}
