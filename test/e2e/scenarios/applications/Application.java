import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.StringDeserializer;

/** The application of the scenarios for the Java client. ../applications.ts describes its arguments and its output. */
public class Application {
    static final Map<String, String> arguments = new HashMap<>();
    static final Map<TopicPartition, OffsetAndMetadata> uncommitted = new HashMap<>();
    static volatile boolean isClosing;
    static KafkaConsumer<String, String> consumer;
    static int count;

    public static void main(String[] args) throws InterruptedException {
        var properties = new HashMap<String, Object>();
        for (var argument : args) {
            var parts = argument.split("=", 2);
            if (parts[0].contains(".")) properties.put(parts[0], parts[1]);
            else arguments.put(parts[0], parts[1]);
        }
        properties.put("enable.auto.commit", number("commitEvery") == 0);
        var watcher = new Thread(Application::closeAtEndOfInput);
        watcher.setDaemon(true);
        watcher.start();

        consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
        var topic = arguments.get("topic");
        if (number("assign") == 0) consumer.subscribe(List.of(topic));
        else consumer.assign(IntStream.range(0, number("assign")).mapToObj(i -> new TopicPartition(topic, i)).toList());
        System.out.println("started");
        while (!isClosing) {
            var records = consumer.poll(Duration.ofMillis(500));
            for (var partition : records.partitions()) {
                if (!isClosing) handle(partition, records.records(partition));
            }
        }
        consumer.close();
    }

    static int number(String name) {
        return Integer.parseInt(arguments.getOrDefault(name, "0"));
    }

    static void closeAtEndOfInput() {
        try {
            System.in.transferTo(OutputStream.nullOutputStream());
        } catch (IOException error) {
            throw new UncheckedIOException(error);
        }
        isClosing = true;
    }

    static void handle(TopicPartition partition, List<ConsumerRecord<String, String>> records) throws InterruptedException {
        for (var record : records) {
            if (record.value().equals("poison") && arguments.containsKey("onPoison")) {
                meetPoison(partition, record.offset());
                return;
            }
            Thread.sleep(number("workMs"));
            System.out.println("handled " + record.partition() + " " + record.offset());
            uncommitted.put(partition, new OffsetAndMetadata(record.offset() + 1));
            if (number("commitEvery") > 0 && ++count % number("commitEvery") == 0) commit();
        }
    }

    static void commit() {
        try {
            consumer.commitSync(uncommitted);
        } catch (CommitFailedException | RebalanceInProgressException error) {
            System.err.println(error);
        }
        uncommitted.clear();
    }

    static void meetPoison(TopicPartition partition, long offset) throws InterruptedException {
        System.out.println("poison");
        switch (arguments.get("onPoison")) {
            case "hang" -> Thread.sleep(Long.MAX_VALUE);
            case "seek" -> {
                Thread.sleep(500);
                consumer.seek(partition, offset);
            }
            case "pause" -> {
                consumer.pause(List.of(partition));
                consumer.seek(partition, offset);
            }
            case "close" -> isClosing = true;
            case "kill" -> Runtime.getRuntime().halt(137);
            default -> throw new IllegalArgumentException(arguments.get("onPoison"));
        }
    }
}
