package example;

import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.gson.JsonObject;
import dev.ottla.OttlaBroker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Does the client steps of scenarios.json with Kafka's Java client. */
final class Clients implements AutoCloseable {
    private final OttlaBroker kafka;
    private final List<KafkaProducer<String, String>> producers = new ArrayList<>();
    private CompletableFuture<Void> consumer = CompletableFuture.completedFuture(null);
    private volatile boolean isLeaving;

    Clients(OttlaBroker kafka) {
        this.kafka = kafka;
    }

    void play(JsonObject step) throws Exception {
        Map<String, Object> settings = kafka.clientProperties();
        settings.put("client.id", "app");
        switch (step.get("client").getAsString()) {
            case "send" -> send(settings, step, false);
            case "begin" -> send(settings, step, true);
            case "join" -> consumer = CompletableFuture.runAsync(() -> consume(settings, step), task -> new Thread(task).start());
            case "leave" -> leave();
            default -> throw new AssertionError("there is no client step " + step);
        }
    }

    private void send(Map<String, Object> settings, JsonObject step, boolean inTransaction) throws Exception {
        settings.putAll(Map.of("acks", "all", "enable.idempotence", inTransaction));
        if (inTransaction) settings.put("transactional.id", step.get("transactionalId").getAsString());
        var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        producers.add(producer);
        if (inTransaction) {
            producer.initTransactions();
            producer.beginTransaction();
        }
        var sent = producer.send(new ProducerRecord<>(step.get("topic").getAsString(), step.get("value").getAsString()));
        if (step.has("fails")) assertThrows(ExecutionException.class, sent::get);
        else sent.get();
    }

    private void consume(Map<String, Object> settings, JsonObject step) {
        settings.putAll(Map.of("group.id", step.get("group").getAsString(), "auto.offset.reset", "earliest", "heartbeat.interval.ms", 100,
                "auto.commit.interval.ms", 100, "fetch.max.wait.ms", 50));
        try (var client = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            client.subscribe(List.of(step.get("topic").getAsString()));
            while (!isLeaving) client.poll(Duration.ofMillis(50));
        }
    }

    private void leave() {
        isLeaving = true;
        consumer.join();
        isLeaving = false;
    }

    @Override
    public void close() {
        leave();
        producers.forEach(producer -> producer.close(Duration.ZERO));
    }
}
