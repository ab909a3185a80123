package moved;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.awaitility.Awaitility;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.utils.KafkaTestUtils;

/** Clients from KafkaTestUtils, by the methods that spring-kafka-test 3 and 4 share. */
final class Clients {
    static final Duration PATIENCE = Duration.ofMinutes(1);

    private Clients() {}

    @SuppressWarnings({"deprecation", "removal"})
    static Consumer<Integer, String> consumer(EmbeddedKafkaBroker broker) {
        Map<String, Object> settings = KafkaTestUtils.consumerProps(UUID.randomUUID().toString(), "false", broker);
        settings.put("fetch.max.wait.ms", 50);
        return new KafkaConsumer<>(settings);
    }

    static void send(EmbeddedKafkaBroker broker, String topic, String value) throws Exception {
        try (var producer = new KafkaProducer<Integer, String>(KafkaTestUtils.producerProps(broker))) {
            producer.send(new ProducerRecord<>(topic, value)).get();
        }
    }

    /** Spring's broker in version 3.1 leaves the seek to the next poll, which would skip the next records. */
    static void finishSeek(Consumer<?, ?> consumer) { consumer.assignment().forEach(consumer::position); }

    static String next(Consumer<Integer, String> consumer, String topic) { return KafkaTestUtils.getSingleRecord(consumer, topic, PATIENCE).value(); }

    /** Apache Kafka confirms a topic before its broker knows it, so this asks until it does. */
    static int partitions(EmbeddedKafkaBroker broker, String topic) {
        try (var consumer = consumer(broker)) {
            return Awaitility.await().atMost(PATIENCE).pollDelay(Duration.ZERO).pollInSameThread()
                    .until(() -> consumer.listTopics().get(topic), found -> found != null).size();
        }
    }

    static Admin admin(EmbeddedKafkaBroker broker) { return Admin.create(Map.of("bootstrap.servers", broker.getBrokersAsString())); }

    static String brokerProperty(EmbeddedKafkaBroker broker, String name) throws Exception {
        try (Admin admin = admin(broker)) {
            return config(admin, new ConfigResource(ConfigResource.Type.BROKER, admin.describeCluster().nodes().get().iterator().next().idString()), name);
        }
    }

    static String config(Admin admin, ConfigResource owner, String name) throws Exception {
        return admin.describeConfigs(List.of(owner)).all().get().get(owner).get(name).value();
    }
}
