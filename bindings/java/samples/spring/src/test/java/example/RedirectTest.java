package example;

import static org.junit.jupiter.api.Assertions.*;

import dev.ottla.OttlaBroker;
import dev.ottla.RequestFilter;
import dev.ottla.StoredRecord;
import dev.ottla.junit.Ottla;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.StreamsBuilder;
import org.junit.jupiter.api.*;
import org.junit.jupiter.api.function.Executable;
import org.mockito.Mockito;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.kafka.autoconfigure.KafkaConnectionDetails;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaStreamsConfiguration;
import org.springframework.kafka.config.StreamsBuilderFactoryBean;
import org.springframework.kafka.core.*;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.*;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** Goal: no setting and no bean of an application brings a record, a topic or a schema to its real Kafka and registry. */
class RedirectTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static OttlaBroker real;

    @BeforeAll
    static void startTheRealKafka() {
        real = dev.ottla.Ottla.start("mirror");
        System.setProperty("real.address", real.bootstrapServers());
        System.setProperty("real.registry", real.schemaRegistryUrl());
    }

    @AfterAll
    static void theRealKafkaHasGotNothing() {
        try (OttlaBroker kafka = real) {
            assertEquals(List.of(), kafka.records("mirror").stream().map(StoredRecord::value).filter(value -> !value.equals("wanted")).toList());
            // The first schema would have made the topic _schemas.
            try (Admin admin = Admin.create(kafka.clientProperties())) {
                assertEquals(Set.of("mirror"), admin.listTopics().names().toCompletionStage().toCompletableFuture().join());
            }
        }
    }

    /** The settings of a hosted Kafka. */
    static Map<String, Object> hosted() {
        return new HashMap<>(Map.of("bootstrap.servers", real.bootstrapServers(), "security.protocol", "SASL_SSL", "sasl.mechanism", "PLAIN",
                "sasl.jaas.config", "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"shop\" password=\"hidden\";",
                "ssl.truststore.location", "missing.jks", "schema.registry.url", real.schemaRegistryUrl(),
                "basic.auth.credentials.source", "USER_INFO", "basic.auth.user.info", "shop:hidden", "auto.offset.reset", "earliest"));
    }

    static Map<String, Object> plain() {
        return Map.of("bootstrap.servers", real.bootstrapServers());
    }

    static <K> DefaultKafkaProducerFactory<K, String> factory(Map<String, Object> settings) {
        return new DefaultKafkaProducerFactory<>(settings, () -> (topic, key) -> null, RegisteringSerializer::new);
    }

    /** An application with Boot's clients, and with others that it builds by itself. */
    @EnableAutoConfiguration
    static class Application implements DisposableBean {
        @Autowired
        ObjectProvider<KafkaTemplate<String, String>> ofBoot;
        final KafkaTemplate<String, String> inField = new KafkaTemplate<>(factory(hosted()));

        @Override
        public void destroy() {
            inField.getProducerFactory().reset();
        }

        @Bean
        KafkaConnectionDetails details() {
            return () -> List.of(real.bootstrapServers());
        }

        @Bean
        DynamicPropertyRegistrar registrar() {
            return registry -> registry.add("shop.late.bootstrap-servers", real::bootstrapServers);
        }

        @Bean
        static ConcurrentKafkaListenerContainerFactory<String, String> ownListeners() {
            var listeners = new ConcurrentKafkaListenerContainerFactory<String, String>();
            listeners.setConsumerFactory(new DefaultKafkaConsumerFactory<>(hosted(), StringDeserializer::new, StringDeserializer::new));
            return listeners;
        }

        @Bean
        KafkaAdmin admin() {
            KafkaAdmin admin = new KafkaAdmin(hosted());
            admin.setBootstrapServersSupplier(real::bootstrapServers);
            return admin;
        }

        @Bean
        NewTopic topic() {
            return new NewTopic("of-admin", 1, (short) 1);
        }

        @Bean
        StreamsBuilderFactoryBean streams() {
            Map<String, Object> settings = hosted();
            settings.putAll(Map.of("application.id", "copy", "commit.interval.ms", 100, "producer.bootstrap.servers", real.bootstrapServers(), "producer.security.protocol", "SSL",
                    "state.dir", "target/copy-" + System.nanoTime(), "default.key.serde", "org.apache.kafka.common.serialization.Serdes$StringSerde",
                    "default.value.serde", "org.apache.kafka.common.serialization.Serdes$StringSerde"));
            return new StreamsBuilderFactoryBean(new KafkaStreamsConfiguration(settings));
        }

        @Bean
        Object topology(StreamsBuilder builder) {
            builder.stream("in").to("out");
            return "topology";
        }

        @KafkaListener(topics = "in", groupId = "of-boot", properties = {"bootstrap.servers=${real.address}", "security.protocol=SSL"})
        void withOverrides(String text) {
            ofBoot.getObject().send("out", text + " by Boot");
        }

        @KafkaListener(topics = "in", groupId = "own", containerFactory = "ownListeners")
        void withOwnFactory(String text) {
            inField.send("out", text + " by the application");
        }
    }

    @SpringBootTest(classes = Application.class)
    @DirtiesContext
    @TestPropertySource(properties = {
        "spring.kafka.security.protocol=SASL_SSL",
        "spring.kafka.ssl.bundle=missing",
        "spring.kafka.consumer.ssl.trust-store-location=classpath:missing.jks",
        "spring.kafka.consumer.security.protocol=SSL",
        "spring.kafka.consumer.properties[bootstrap.servers]=${real.address}",
        "spring.kafka.producer.bootstrap-servers[0]=${real.address}",
        "spring.kafka.producer.value-serializer=example.RegisteringSerializer",
        "spring.kafka.producer.properties.schema.registry.url=${real.registry}",
        "spring.kafka.producer.properties.bearer.auth.credentials.source=STATIC_TOKEN",
        "spring.kafka.producer.properties.sasl.mechanism=OAUTHBEARER",
        "shop.kafka.bootstrapServers=${real.address}",
        "mirror.bootstrap-servers=${real.address}"})
    abstract static class Base {
        OttlaBroker kafka;
        @Autowired
        ApplicationContext context;

        @DynamicPropertySource
        static void addDynamically(DynamicPropertyRegistry registry) {
            registry.add("spring.kafka.bootstrap-servers", () -> real.bootstrapServers());
        }

        /** Spring treats the object as a new bean. */
        <T> T bean(T object) {
            context.getAutowireCapableBeanFactory().initializeBean(object, "late");
            return object;
        }

        void assertArrives(KafkaTemplate<String, String> template, String topic) {
            template.send(topic, "tea").join();
            template.getProducerFactory().reset();
            assertEquals("tea", kafka.records(topic).get(0).value());
        }

        @Test
        void listenersStreamsAndAdminUseTheBroker() {
            kafka.produce("in", "tea");
            assertEquals(Set.of("tea", "tea by Boot", "tea by the application"),
                    kafka.waitForRecords("out", 3, PATIENCE).stream().map(StoredRecord::value).collect(Collectors.toSet()));
            assertTrue(kafka.topics().contains("of-admin"));
        }

        @Test
        void ownPropertiesNameTheBroker(@Value("${spring.kafka.bootstrap-servers}") String dynamic, @Value("${shop.late.bootstrap-servers}") String late,
                @Value("${shop.kafka.bootstrapServers}") String own, @Autowired KafkaConnectionDetails details) {
            assertEquals(Set.of(kafka.bootstrapServers()), Set.copyOf(List.of(dynamic, late, own, details.getProducer().getBootstrapServers().get(0))));
        }

        @Test
        void ownFactoriesAndOverridesUseTheBroker(@Autowired ProducerFactory<String, String> ofBoot) {
            assertArrives(bean(new KafkaTemplate<>(ofBoot, hosted())), "overridden");
            DefaultKafkaProducerFactory<String, String> supplied = factory(Map.of("schema.registry.url", real.schemaRegistryUrl()));
            supplied.setBootstrapServersSupplier(real::bootstrapServers);
            assertArrives(new KafkaTemplate<>(bean(supplied)), "supplied");
        }
    }

    @Nested
    @Ottla(topics = {"in", "out"}, users = {"alice:secret", "bob:other"}, tls = true)
    class Secured extends Base {
        @Test
        void theLoginOfAUserOfTheTestStays() {
            Map<String, Object> settings = hosted();
            settings.put("sasl.jaas.config", "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"bob\" password=\"other\";");
            assertArrives(bean(new KafkaTemplate<>(factory(settings))), "of-bob");
            assertEquals("bob", kafka.requests(new RequestFilter().api("Produce").topic("of-bob")).get(0).user());
        }
    }

    @Nested
    @Ottla(topics = {"in", "out"}, untouched = "mirror.")
    class Open extends Base {
        record Service(Object client) {}

        void assertRejected(String words, Executable work) {
            String message = assertThrows(IllegalStateException.class, work).getMessage();
            assertTrue(message.startsWith("@Ottla cannot redirect the bean ") && message.contains(words) && !message.contains("hidden"), message);
        }

        @Test
        void rejectsBuiltClients() {
            String address = " that was built for " + real.bootstrapServers();
            var producer = new KafkaProducer<>(plain(), new StringSerializer(), new StringSerializer());
            assertRejected("\"late\" to the broker of the test: it has a KafkaProducer" + address, () -> bean(new Service(producer)));
            assertThrows(IllegalStateException.class, () -> producer.send(new ProducerRecord<>("mirror", "tea")));
            assertRejected("KafkaConsumer" + address, () -> bean(new KafkaConsumer<>(plain(), new StringDeserializer(), new StringDeserializer())));
            assertRejected("KafkaAdminClient" + address, () -> bean(List.of(Admin.create(plain()))));
        }

        @Test
        void acceptsBuiltClientsOfTheBroker() {
            try (Admin admin = bean(Admin.create(kafka.clientProperties()))) {
                assertEquals(kafka.clusterId(), admin.describeCluster().clusterId().toCompletionStage().toCompletableFuture().join());
                bean(admin);
            }
        }

        @Test
        void rejectsBuiltSerializers() {
            String words = "client of the schema registry that was built for " + real.schemaRegistryUrl();
            Supplier<Serializer<String>> serializer = () -> new RegisteringSerializer(real.schemaRegistryUrl());
            assertRejected(words, () -> bean(serializer.get()));
            assertRejected(words, () -> bean(new DefaultKafkaProducerFactory<>(plain(), StringSerializer::new, serializer)));
        }

        @Test
        void rejectsWhatItCannotChangeOrSee() {
            assertRejected("bootstrap.servers=" + real.bootstrapServers(), () -> bean(new Service(Map.copyOf(hosted()))));
            ProducerFactory<String, String> lambda = () -> new KafkaProducer<>(plain(), new StringSerializer(), new StringSerializer());
            assertRejected("ProducerFactory that does not tell its settings", () -> bean(lambda));
        }

        @Test
        void rejectsOverridesThatComeLater(@Autowired ProducerFactory<String, String> ofBoot) {
            assertRejected("built for " + real.bootstrapServers(), () -> new KafkaTemplate<>(ofBoot, plain()).send("mirror", "tea"));
            Map<String, Object> registry = Map.of("schema.registry.url", real.schemaRegistryUrl());
            assertRejected("built for " + real.schemaRegistryUrl(), () -> new KafkaTemplate<>(ofBoot, registry).send("out", "tea"));
        }

        @Test
        void acceptsMocks() {
            Mockito.verifyNoInteractions(bean(new Object[] {Mockito.mock(ProducerFactory.class), Mockito.mock(DefaultKafkaConsumerFactory.class)}));
        }

        @Test
        void leavesUntouchedProperties(@Value("${mirror.bootstrap-servers}") String address) {
            assertEquals(real.bootstrapServers(), address);
        }
    }

    static class WithMirror {
        @Bean
        Producer<String, String> mirror() {
            return new KafkaProducer<>(plain(), new StringSerializer(), new StringSerializer());
        }
    }

    @Nested
    @SpringJUnitConfig(WithMirror.class)
    @DirtiesContext
    @Ottla(untouched = "mirror")
    class WithoutBoot {
        @Test
        void anUntouchedBeanKeepsItsKafka(@Autowired Producer<String, String> mirror) throws Exception {
            mirror.send(new ProducerRecord<>("mirror", "wanted")).get();
            assertEquals("wanted", real.records("mirror").get(0).value());
        }
    }

    @Ottla
    @ContextConfiguration(classes = WithMirror.class)
    static class Rejected {}

    @Test
    void aContextWithABuiltClientDoesNotStart() {
        Throwable failure = assertThrows(IllegalStateException.class, new TestContextManager(Rejected.class).getTestContext()::getApplicationContext);
        while (failure.getCause() != null) failure = failure.getCause();
        assertTrue(failure.getMessage().startsWith("@Ottla cannot redirect the bean \"mirror\""), failure.getMessage());
    }
}
