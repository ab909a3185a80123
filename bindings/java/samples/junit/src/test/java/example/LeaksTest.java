package example;

import static org.junit.jupiter.api.Assertions.*;

import dev.ottla.FaultRule;
import dev.ottla.GroupExpectation;
import dev.ottla.OttlaBroker;
import dev.ottla.RecordToWrite;
import dev.ottla.StoredRecord;
import dev.ottla.junit.Ottla;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.*;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.*;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Goal: nothing that a test, a constructor, a nested class or an invocation does is there after its end, in any order and in parallel. */
@Execution(ExecutionMode.CONCURRENT)
@Ottla(topics = "orders", users = "admin:secret", acls = true)
class LeaksTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final ConfigResource ORDERS = new ConfigResource(ConfigResource.Type.TOPIC, "orders");
    private static final ConfigResource BROKER = new ConfigResource(ConfigResource.Type.BROKER, "1");
    private static final Set<Integer> SCHEMA_IDS = ConcurrentHashMap.newKeySet();
    private static OttlaBroker kafka;
    private static Admin admin;
    private static List<Object> atStart;

    @BeforeAll
    static void connect() throws Exception {
        admin = Admin.create(kafka.clientProperties());
        kafka.produce("orders", "gone before the first test");
        atStart = describe();
    }

    @AfterAll
    static void nothingIsLeft() throws Exception {
        assertEquals(atStart, describe());
        assertTopics();
        admin.close();
    }

    private static List<Object> describe() throws Exception {
        return List.of(admin.describeTopics(List.of("orders")).allTopicNames().get().get("orders").partitions().size(),
                admin.describeConfigs(List.of(ORDERS, BROKER)).all().get(), Set.copyOf(admin.describeAcls(AclBindingFilter.ANY).values().get()),
                admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get(), admin.describeUserScramCredentials().all().get(),
                List.copyOf(admin.listGroups().all().get()), kafka.faults());
    }

    private static void assertTopics(String... besideOrders) {
        assertEquals(Stream.concat(Stream.of("orders"), Stream.of(besideOrders)).sorted().toList(), kafka.topics().stream().sorted().toList());
    }

    private static void seed(String topic, String value) {
        kafka.seed(Map.of("topics", List.of(Map.of("name", topic, "records", List.of(Map.of("value", value))))));
    }

    private static List<String> values(String topic) {
        return kafka.records(topic).stream().map(StoredRecord::value).toList();
    }

    private static List<AlterConfigOp> set(String name, String value) {
        return List.of(new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET));
    }

    @RepeatedTest(2)
    void changesEverything() throws Exception {
        assertEquals(atStart, describe());
        assertEquals(List.of(), values("orders"));
        assertTopics();
        kafka.createTopic("audit:3");
        kafka.produce("orders", "tea");
        kafka.fault(new FaultRule().api("Fetch"));
        admin.createPartitions(Map.of("orders", NewPartitions.increaseTo(4))).all().get();
        admin.incrementalAlterConfigs(Map.of(ORDERS, set("max.message.bytes", "200"), BROKER, set("log.retention.ms", "999999"))).all().get();
        admin.createAcls(List.of(new AclBinding(new ResourcePattern(ResourceType.TOPIC, "orders", PatternType.LITERAL),
                new AccessControlEntry("User:bob", "*", AclOperation.WRITE, AclPermissionType.ALLOW)))).all().get();
        admin.alterClientQuotas(List.of(new ClientQuotaAlteration(new ClientQuotaEntity(Map.of("user", "bob")),
                List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 10.0))))).all().get();
        admin.alterUserScramCredentials(List.of(
                new UserScramCredentialUpsertion("bob", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096), "other"))).all().get();
        admin.alterConsumerGroupOffsets("billing", Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(1))).all().get();
    }

    @RepeatedTest(2)
    void givesNoSchemaIdTwice(RepetitionInfo repetition) {
        String field = "field" + repetition.getCurrentRepetition();
        Map<String, Object> schema = Map.of("type", "record", "name", "Order", "fields", List.of(Map.of("name", field, "type", "string")));
        kafka.seed(Map.of("schemas", List.of(Map.of("subject", "orders-value", "schema", schema))));
        kafka.produce("orders", new RecordToWrite().value("{\"" + field + "\":\"tea\"}").schema());
        assertTrue(SCHEMA_IDS.add((int) kafka.records("orders").get(0).valueBytes()[4]));
    }

    @Nested
    class ForgottenConsumers {
        private static final List<KafkaConsumer<String, String>> FORGOTTEN = new ArrayList<>();

        @AfterAll
        static void close() {
            FORGOTTEN.forEach(KafkaConsumer::close);
        }

        @RepeatedTest(2)
        void doNotBlockTheirGroup() {
            Map<String, Object> settings = kafka.clientProperties();
            settings.putAll(Map.of("group.id", "shipping", "auto.offset.reset", "earliest", "max.poll.interval.ms", 3_600_000, "fetch.max.wait.ms", 10));
            var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
            FORGOTTEN.add(consumer);
            kafka.produce("orders", "tea");
            consumer.subscribe(List.of("orders"));
            assertEquals(1, consumer.poll(PATIENCE).count());
            consumer.commitSync();
            kafka.waitForGroup("shipping", new GroupExpectation().members(1).timeout(PATIENCE));
        }
    }

    @Nested
    class WithConstructor {
        WithConstructor(OttlaBroker broker) {
            assertTrue(broker.createTopic("of-constructor"));
            seed("prices", "fair");
        }

        @RepeatedTest(2)
        void hasTheWorkOfItsOwnConstructor() {
            assertTopics("of-constructor", "prices");
            assertEquals(List.of("fair"), values("prices"));
        }
    }

    @Nested
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    class PerClass {
        PerClass() {
            seed("prices", "cheap");
        }

        @BeforeAll
        void createTopic() {
            kafka.createTopic("of-class");
        }

        @RepeatedTest(2)
        void keepsTheWorkOfItsClass() {
            assertTopics("of-class", "prices");
            assertEquals(List.of("cheap"), values("prices"));
            kafka.deleteTopic("prices");
        }
    }

    @Nested
    @ParameterizedClass
    @ValueSource(strings = {"dear", "free"})
    class Invocations {
        @Parameter
        String price;

        @BeforeAll
        static void createTopic() {
            kafka.createTopic("of-all-invocations");
        }

        @BeforeParameterizedClassInvocation
        static void seedPrice(String price) {
            seed("prices", price);
        }

        @RepeatedTest(2)
        void hasTheSeedOfItsInvocation() {
            assertTopics("of-all-invocations", "prices");
            assertEquals(List.of(price), values("prices"));
        }
    }

    static List<String> goods() {
        kafka.createTopic("of-source");
        kafka.produce("of-source", "gone before the first invocation");
        return List.of("tea", "cake");
    }

    @ParameterizedTest
    @MethodSource("goods")
    void hasTheTopicOfItsSource(String goods) {
        assertTopics("of-source");
        kafka.produce("of-source", goods);
        assertEquals(List.of(goods), values("of-source"));
    }

    @TestFactory
    Stream<DynamicTest> aFactoryIsOneTest() {
        kafka.produce("orders", "of the factory");
        return Stream.of(DynamicTest.dynamicTest("sees its records", () -> assertEquals(List.of("of the factory"), values("orders"))));
    }

    @TestFactory
    Stream<DynamicTest> eachCaseStartsClean(OttlaBroker kafka) {
        var state = kafka.remember();
        return Stream.of("tea", "cake").map(goods -> DynamicTest.dynamicTest(goods, () -> {
            kafka.restore(state);
            kafka.produce("orders", goods);
            assertEquals(1, kafka.records("orders").size());
        }));
    }
}
