package bench;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestWatcher;

/** Tests that send a record and read it in a new group. They print the times at which they begin, have a broker, and pass. */
@ExtendWith(RoundTrips.Stopwatch.class)
abstract class RoundTrips {
    private static String address;

    /** JUnit creates this extension before those of the subclasses, so before any broker starts. */
    static final class Stopwatch implements TestWatcher {
        Stopwatch() {
            print("begun");
        }

        @Override
        public void testSuccessful(ExtensionContext context) {
            print("passed");
        }
    }

    private static void print(String event) {
        System.out.println(event + " at " + System.currentTimeMillis());
    }

    static void use(String bootstrapServers) {
        address = bootstrapServers;
        print("ready");
    }

    @RepeatedTest(11)
    void sendsAndReads() throws Exception {
        String id = UUID.randomUUID().toString();
        try (var producer = new KafkaProducer<>(Map.of("bootstrap.servers", address), new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>("orders", id)).get();
        }
        // A consumer closes only after its last fetch, which by default waits for 500 ms.
        Map<String, Object> settings = Map.of("bootstrap.servers", address, "group.id", id, "auto.offset.reset", "earliest", "fetch.max.wait.ms", 10);
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("orders"));
            ConsumerRecords<String, String> records = consumer.poll(Duration.ofMinutes(1));
            String last = null;
            for (var record : records) last = record.value();
            assertEquals(id, last);
        }
    }
}
