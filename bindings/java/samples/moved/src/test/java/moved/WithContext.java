package moved;

import static moved.Clients.*;
import static org.junit.jupiter.api.Assertions.*;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationContext;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.test.context.TestPropertySource;

/** Tests of the bean and the properties in a Spring context. They know nothing of ottla. */
@SpringBootTest
@TestPropertySource(properties = {"shop.copy=${spring.embedded.kafka.brokers}", "shop.bytes=654321"})
abstract class WithContext {
    private static EmbeddedKafkaBroker ofClass;
    private final EmbeddedKafkaBroker ofConstructor;
    @Autowired
    EmbeddedKafkaBroker broker;
    @Autowired
    Shop shop;
    @Value("${spring.embedded.kafka.brokers} ${shop.kafka} ${shop.copy} ${shop.address}")
    String addresses;

    WithContext(EmbeddedKafkaBroker ofConstructor) { this.ofConstructor = ofConstructor; }

    @BeforeAll
    static void addTopicOfClass(@Autowired EmbeddedKafkaBroker broker) {
        ofClass = broker;
        broker.addTopicsWithResults("of-class");
    }

    @Test
    void isOneBeanUnderItsUsualName(@Autowired EmbeddedKafkaBroker parameter, ApplicationContext context) {
        for (Object other : List.of(ofClass, ofConstructor, parameter, context.getBean(EmbeddedKafkaBroker.BEAN_NAME))) assertSame(broker, other);
    }

    @Test
    void hasItsAddressInAllProperties() {
        String address = broker.getBrokersAsString();
        assertEquals(List.of(address, address, address, address), List.of(addresses.split(" ")));
        assertEquals(address, shop.addressAtStart);
        assertEquals(address, System.getProperty("spring.embedded.kafka.brokers"));
        assertEquals(address, System.getProperty("shop.address"));
    }

    @Test
    void resolvesThePlaceholdersOfTheAnnotation() throws Exception {
        assertEquals(Set.of("orders", "returns", "invoices", "of-class"), broker.getTopics());
        assertEquals(2, partitions(broker, "returns"));
        assertEquals("2", brokerProperty(broker, "num.partitions"));
        assertEquals("654321", brokerProperty(broker, "message.max.bytes"));
        assertEquals("7654321", brokerProperty(broker, "log.retention.ms"));
    }

    @Test
    void billsAnOrder() {
        try (var consumer = consumer(broker)) {
            broker.consumeFromAnEmbeddedTopic(consumer, true, "invoices");
            finishSeek(consumer);
            shop.template.send("orders", "tea");
            assertEquals("invoice for tea", next(consumer, "invoices"));
        }
    }

    /** Spring looks for the annotation only in the class that declares a nested class, so each subclass declares one. */
    abstract class InnerTests {
        @Test
        void sharesTheBroker(@Autowired EmbeddedKafkaBroker parameter) {
            assertSame(broker, parameter);
            assertEquals(parameter.getBrokersAsString(), System.getProperty("spring.embedded.kafka.brokers"));
        }
    }
}
