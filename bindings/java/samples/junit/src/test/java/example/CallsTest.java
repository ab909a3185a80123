package example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.*;

import com.google.gson.JsonParser;
import dev.ottla.*;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.lang.reflect.Method;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Goal: the calls keep bytes and numbers exact, work with logins and TLS, and name the cause of a failure. */
class CallsTest {
    private static final OttlaBroker KAFKA = Ottla.start();
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @AfterAll
    static void close() {
        KAFKA.close();
    }

    private static void assertFails(String errorName, String words, Executable call) {
        OttlaException failure = assertThrows(OttlaException.class, call);
        assertTrue(failure.getMessage().contains(words), failure.getMessage());
        assertEquals(errorName, failure.errorName());
    }

    @Test
    void startsWithoutJUnit() {
        try (OttlaBroker kafka = Ottla.start("orders:3")) {
            kafka.produce("orders", new RecordToWrite().key("anna").value("tea").header("source", "shop"));
            assertEquals("shop", kafka.records("orders").get(0).headers().get("source"));
        }
    }

    @Test
    void goesThroughALongTopic() {
        List<String> values = Stream.iterate(0, i -> i + 1).limit(3000).map(i -> i + "\u00e9\u0001\"]}".repeat(100)).toList();
        KAFKA.produce("long", values.toArray(String[]::new));
        List<String> found = new ArrayList<>();
        KAFKA.eachRecord("long", record -> found.add(record.value()));
        KAFKA.eachRecord("long", 1, record -> found.add(record.value()));
        assertEquals(Stream.concat(values.stream(), Stream.of(values.get(0))).toList(), found);
        assertEquals(values, KAFKA.records("long").stream().map(StoredRecord::value).toList());
        assertEquals(2, KAFKA.records("long", 2).size());
        assertEquals(2, KAFKA.waitForRecords("long", 3000, PATIENCE, 2).size());
    }

    @Test
    void failsWhenTheTopicGoesDuringARead() {
        String value = "x".repeat(500_000);
        for (int i = 0; i < 3; i++) KAFKA.produce("going", Stream.generate(() -> value).limit(20).toArray(String[]::new));
        assertFails("OFFSET_OUT_OF_RANGE", "removed while it was read", () -> KAFKA.eachRecord("going", record -> KAFKA.deleteTopic("going")));
    }

    @Test
    void hasEveryOperationOfOpenApi() throws Exception {
        Map<String, String> otherNames = Map.of("describe", "clusterId", "removeFault", "remove");
        List<String> methods = Stream.of(OttlaBroker.class, Fault.class).flatMap(type -> Stream.of(type.getMethods())).map(Method::getName).toList();
        try (InputStream answer = URI.create(KAFKA.url() + "/ottla/v1/openapi.json").toURL().openStream()) {
            var paths = JsonParser.parseString(new String(answer.readAllBytes(), UTF_8)).getAsJsonObject().getAsJsonObject("paths");
            List<String> operations = paths.asMap().values().stream().flatMap(path -> path.getAsJsonObject().asMap().values().stream())
                    .map(operation -> operation.getAsJsonObject().get("operationId").getAsString()).toList();
            assertTrue(operations.contains("produce"));
            assertEquals(List.of(), operations.stream().filter(name -> !methods.contains(otherNames.getOrDefault(name, name))).toList());
        }
    }

    @Test
    void keepsBytesTextsAndNumbers() {
        byte[] bytes = new byte[1 << 19];
        for (int i = 0; i < bytes.length; i++) bytes[i] = (byte) i;
        String text = "\"\\/\b\f\n\r\t\0 , : ] } ä ☕ 😀 \r\n\r\n";
        KAFKA.createTopic(new TopicDefinition("exact").config("message.timestamp.after.max.ms", Long.MAX_VALUE));
        KAFKA.produce("exact", new RecordToWrite().key(text).valueBytes(bytes).timestamp((1L << 53) - 1).header("a", text).header("a", null));
        StoredRecord record = KAFKA.records("exact").get(0);
        assertEquals(text, record.key());
        assertArrayEquals(bytes, record.valueBytes());
        assertEquals((1L << 53) - 1, record.timestamp());
        assertArrayEquals(text.getBytes(UTF_8), record.headerBytes().get(0).value());
        assertNull(record.headerBytes().get(1).value());
        assertFails("INVALID_REQUEST", "timestamp", () -> KAFKA.produce("exact", new RecordToWrite().timestamp((1L << 53) + 1)));
        assertFails("INVALID_REQUEST", "surrogate", () -> KAFKA.produce("exact", "\ud83d"));
        assertFails("INVALID_REQUEST", "16 MiB", () -> KAFKA.produce("exact", "x".repeat(16 << 20)));
        assertTrue(KAFKA.topics().contains("exact"));
        assertTrue(KAFKA.deleteTopic("exact"));
        assertFalse(KAFKA.deleteTopic("exact"));
    }

    @Test
    void keepsOddNames() {
        assertFails("GROUP_ID_NOT_FOUND", "a/b c+d?é%", () -> KAFKA.rebalance("a/b c+d?é%"));
    }

    @Test
    void worksWithAllCodecsAndWithSchemas() throws Exception {
        KAFKA.seed(Map.of("topics", List.of("packed", "typed"), "schemas", List.of(Map.of("subject", "typed-value", "schema", Map.of("type", "long")))));
        for (String codec : List.of("gzip", "snappy", "lz4", "zstd")) {
            Map<String, Object> settings = KAFKA.clientProperties();
            settings.put("compression.type", codec);
            try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
                producer.send(new ProducerRecord<>("packed", codec)).get();
            }
        }
        assertEquals(List.of("gzip", "snappy", "lz4", "zstd"), KAFKA.records("packed").stream().map(StoredRecord::value).toList());
        KAFKA.produce("typed", new RecordToWrite().value("9007199254740993").schema());
        assertEquals("9007199254740993", KAFKA.records("typed").get(0).value());
        assertEquals(0, KAFKA.records("typed").get(0).valueBytes()[0]);
    }

    @Test
    void keepsTheHitsOfARemovedFault() {
        Fault fault = KAFKA.fault(new FaultRule().api("Fetch").topic("none").chance(0.5).seed(7).delay(Duration.ofMillis(20)));
        assertEquals(0.5, KAFKA.faults().get(0).chance());
        assertFails("REQUEST_TIMED_OUT", "expected 1", () -> fault.waitForHits(1, Duration.ofMillis(10)));
        fault.close();
        fault.remove();
        assertEquals(0, fault.hits());
        assertEquals(List.of(), KAFKA.removeFaults());
    }

    @Test
    void anInterruptEndsAWait() {
        CompletableFuture.runAsync(Thread.currentThread()::interrupt);
        assertFails("BROKER_NOT_AVAILABLE", "interrupted", () -> KAFKA.waitForRecords("never", 1, Duration.ofHours(1)));
        assertTrue(Thread.interrupted());
    }

    @Test
    void internalTopicsAreSmallUnlessLikeKafka() throws Exception {
        try (OttlaBroker strict = Ottla.builder().likeKafka().start()) {
            assertEquals(List.of("1", "50"), List.of(offsetsPartitions(KAFKA), offsetsPartitions(strict)));
        }
    }

    private static String offsetsPartitions(OttlaBroker broker) throws Exception {
        ConfigResource node = new ConfigResource(ConfigResource.Type.BROKER, "1");
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrapServers()))) {
            return admin.describeConfigs(List.of(node)).all().get().get(node).get("offsets.topic.num.partitions").value();
        }
    }

    @Test
    void aFailedStartSaysWhy() {
        assertFails("BROKER_NOT_AVAILABLE", "num.partitions", () -> Ottla.builder().config("num.partitions", "many").start());
    }

    @Test
    void rejectsOptionsWithoutEffect() {
        assertFails("BROKER_NOT_AVAILABLE", "--output cannot", () -> Ottla.builder().arguments("--output", "text").start());
        assertFails("BROKER_NOT_AVAILABLE", "--no-page would", () -> Ottla.builder().arguments("--no-page").start());
        Ottla.Builder listening = Ottla.builder().config("listeners", "PLAINTEXT://127.0.0.1:0");
        assertFails("BROKER_NOT_AVAILABLE", "listeners differs from node to node", listening.brokers(2)::start);
    }

    @Test
    @ResourceLock(Resources.SYSTEM_ERR)
    void warnsOfOptionsWithoutEffect(@TempDir Path directory) throws IOException {
        Path seed = Files.writeString(directory.resolve("seed.yaml"), "topics: [{ name: seeded }]");
        var builder = Ottla.builder().config("log.dirs", directory.resolve("data").toString()).seed(directory.resolve("unused.yaml")).seed(seed);
        var warnings = new ByteArrayOutputStream();
        PrintStream stderr = System.err;
        System.setErr(new PrintStream(warnings, true));
        try (OttlaBroker started = builder.start()) {
            assertEquals(List.of("seeded"), started.topics());
            Files.writeString(directory.resolve("a.json"), "[{\"value\": 1, \"timestamp\": 1767225600}]");
            assertEquals(1, started.seed(Files.writeString(directory.resolve("a.yaml"), "topics: [{ name: a, recordsFile: a.json }]")).records());
        } finally {
            System.setErr(stderr);
        }
        assertTrue(warnings.toString().contains("only the last seed file"), warnings::toString);
        assertTrue(warnings.toString().contains("looks like seconds"), warnings::toString);
        assertTrue(warnings.toString().contains("log.dirs has no effect"), warnings::toString);
    }

    @Test
    void obeysListenersAndTakesAllFormsOfATopic() throws Exception {
        var prices = new TopicDefinition("prices").partitions(2).config("cleanup.policy", "compact,delete");
        Ottla.Builder builder = Ottla.builder().topics(prices).topics("audit:3").arguments("--user", "alice:secret")
                .config("listeners", "FIRST://127.0.0.1:0,SECOND://127.0.0.1:0").config("inter.broker.listener.name", "FIRST")
                .config("listener.security.protocol.map", "FIRST:PLAINTEXT,SECOND:PLAINTEXT,CONTROLLER:PLAINTEXT");
        try (OttlaBroker kafka = builder.start(); Admin admin = Admin.create(kafka.clientProperties())) {
            var broker = new ConfigResource(ConfigResource.Type.BROKER, "1");
            assertTrue(admin.describeConfigs(List.of(broker)).all().get().get(broker).get("listeners").value().contains("SECOND://"));
            assertFalse(kafka.createTopic(prices));
            assertFalse(kafka.createTopic("prices:2::cleanup.policy=compact,delete"));
            assertFalse(kafka.createTopic(new TopicDefinition("audit").partitions(3)));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void worksWithLoginsAndTls(int brokers) throws Exception {
        OttlaBroker kafka = Ottla.builder().brokers(brokers).user("alice", "a\"ä, %20:").user("bob", "b").tls().acls().topics("orders").start();
        try (kafka; var producer = new KafkaProducer<>(kafka.clientProperties(), new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>("orders", "tea")).get();
            assertEquals("tea", kafka.waitForRecords("orders", 1, PATIENCE).get(0).value());
            assertEquals("a\"ä, %20:", kafka.clientOptions().librdkafka().get("sasl.password"));
            assertEquals(1, kafka.seed(Path.of("src/test/resources/kafka.yaml")).records());
            assertFails("BROKER_NOT_AVAILABLE", "missing.yaml", () -> kafka.seed(Path.of("missing.yaml")));
        }
        kafka.close();
        assertFails("BROKER_NOT_AVAILABLE", "closed", kafka::topics);
    }
}
