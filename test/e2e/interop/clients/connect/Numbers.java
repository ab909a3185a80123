import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.sink.SinkConnector;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.sink.SinkTask;
import org.apache.kafka.connect.source.ExactlyOnceSupport;
import org.apache.kafka.connect.source.SourceConnector;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;

/** Two connectors for connect.test.ts: a source of the numbers below `count`, and a sink that appends values to a `file`. */
public final class Numbers {
  private Numbers() {}

  public static final class Source extends SourceConnector {
    private Map<String, String> settings;

    @Override public String version() { return "1"; }
    @Override public ConfigDef config() { return new ConfigDef(); }
    @Override public Class<? extends Task> taskClass() { return Counter.class; }
    @Override public void start(Map<String, String> given) { settings = given; }
    @Override public List<Map<String, String>> taskConfigs(int maxTasks) { return List.of(settings); }
    @Override public ExactlyOnceSupport exactlyOnceSupport(Map<String, String> given) { return ExactlyOnceSupport.SUPPORTED; }
    @Override public void stop() {}
  }

  /** Continues after the number that the worker has stored. */
  public static final class Counter extends SourceTask {
    private static final Map<String, String> PARTITION = Map.of("sequence", "numbers");
    private String topic;
    private long count;
    private long next;

    @Override public String version() { return "1"; }
    @Override public void stop() {}

    @Override
    public void start(Map<String, String> settings) {
      topic = settings.get("topic");
      count = Long.parseLong(settings.get("count"));
      Map<String, Object> stored = context.offsetStorageReader().offset(PARTITION);
      next = stored == null ? 0 : (Long) stored.get("last") + 1;
    }

    @Override
    public List<SourceRecord> poll() throws InterruptedException {
      List<SourceRecord> records = new ArrayList<>();
      for (; next < count && records.size() < 100; next++) {
        records.add(new SourceRecord(PARTITION, Map.of("last", next), topic, Schema.INT64_SCHEMA, next));
      }
      if (records.isEmpty()) Thread.sleep(100);
      return records;
    }
  }

  public static final class Sink extends SinkConnector {
    private Map<String, String> settings;

    @Override public String version() { return "1"; }
    @Override public ConfigDef config() { return new ConfigDef(); }
    @Override public Class<? extends Task> taskClass() { return Appender.class; }
    @Override public void start(Map<String, String> given) { settings = given; }
    @Override public List<Map<String, String>> taskConfigs(int maxTasks) { return List.of(settings); }
    @Override public void stop() {}
  }

  public static final class Appender extends SinkTask {
    private Path file;

    @Override public String version() { return "1"; }
    @Override public void start(Map<String, String> settings) { file = Path.of(settings.get("file")); }
    @Override public void stop() {}

    @Override
    public void put(Collection<SinkRecord> records) {
      List<String> lines = records.stream().map(record -> String.valueOf(record.value())).toList();
      try {
        Files.write(file, lines, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
      } catch (IOException error) {
        throw new UncheckedIOException(error);
      }
    }
  }
}
