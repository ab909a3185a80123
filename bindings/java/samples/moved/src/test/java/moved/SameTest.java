package moved;

import dev.ottla.junit.Ottla;
import org.junit.jupiter.api.ClassOrderer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.TestClassOrder;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.context.EmbeddedKafka;

/**
 * Goal: the same tests pass with both annotations, in one JVM. The classes of a pair differ only in the name of the annotation. The last
 * two classes find their cached contexts again, each after a class with the other annotation.
 */
@TestClassOrder(ClassOrderer.OrderAnnotation.class)
class SameTest {
    @Nested
    @Order(1)
    @EmbeddedKafka(topics = {"first", "second", "first"}, partitions = 3, count = 1, ports = 0, controlledShutdown = true, adminTimeout = 60,
            brokerProperties = {"num.partitions = 5", "", "offsets.topic.num.partitions: 1"})
    class PlainBefore extends WithoutContext {
        PlainBefore(EmbeddedKafkaBroker broker) { super(broker); }
    }

    @Nested
    @Order(2)
    @Ottla(topics = {"first", "second", "first"}, partitions = 3, count = 1, ports = 0, controlledShutdown = true, adminTimeout = 60,
            brokerProperties = {"num.partitions = 5", "", "offsets.topic.num.partitions: 1"})
    class PlainAfter extends WithoutContext {
        PlainAfter(EmbeddedKafkaBroker broker) { super(broker); }
    }

    @Nested
    @Order(4)
    @EmbeddedKafka(topics = {"${shop.orders}", "${shop.returns:returns}"}, partitions = 2, bootstrapServersProperty = "shop.address", adminTimeout = 60,
            brokerProperties = {"message.max.bytes=${shop.bytes}", "offsets.topic.num.partitions=1"}, brokerPropertiesLocation = "classpath:broker.properties")
    class SpringBefore extends WithContext {
        SpringBefore(@Autowired EmbeddedKafkaBroker broker) { super(broker); }

        @Nested
        class Inner extends InnerTests {}
    }

    @Nested
    @Order(3)
    @Ottla(topics = {"${shop.orders}", "${shop.returns:returns}"}, partitions = 2, bootstrapServersProperty = "shop.address", adminTimeout = 60,
            brokerProperties = {"message.max.bytes=${shop.bytes}", "offsets.topic.num.partitions=1"}, brokerPropertiesLocation = "classpath:broker.properties")
    class SpringAfter extends WithContext {
        SpringAfter(@Autowired EmbeddedKafkaBroker broker) { super(broker); }

        @Nested
        class Inner extends InnerTests {}
    }

    @Nested
    @Order(5)
    class SubclassAfter extends SpringAfter {
        SubclassAfter(@Autowired EmbeddedKafkaBroker broker) { super(broker); }
    }

    @Nested
    @Order(6)
    class SubclassBefore extends SpringBefore {
        SubclassBefore(@Autowired EmbeddedKafkaBroker broker) { super(broker); }
    }
}
