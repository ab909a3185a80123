package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ottla.OttlaBroker;
import dev.ottla.junit.Ottla;
import java.util.List;
import org.junit.jupiter.api.*;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** Goal: the scopes hold when Spring starts or replaces its context in the middle of a class. */
class LateStartTest {
    static class Empty {}

    @Nested
    @SpringJUnitConfig(Empty.class)
    @Ottla(config = "num.partitions=2")
    @ParameterizedClass
    @ValueSource(strings = {"tea", "cake"})
    class ByAnInvocation {
        @Parameter
        String topic;

        @BeforeParameterizedClassInvocation
        static void createTopic(String topic, @Autowired OttlaBroker bean) {
            bean.createTopic(topic);
        }

        @Test
        void hasOnlyItsTopic(OttlaBroker kafka) {
            assertEquals(List.of(topic), kafka.topics());
        }
    }

    @SpringJUnitConfig(Empty.class)
    @Ottla
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    abstract static class ByAnInstance {
        @Autowired
        void createTopic(OttlaBroker bean) {
            bean.createTopic(getClass().getSimpleName());
        }

        @Test
        void hasOnlyItsTopic(OttlaBroker kafka) {
            assertEquals(List.of(getClass().getSimpleName()), kafka.topics());
        }
    }

    @Nested
    class First extends ByAnInstance {}

    @Nested
    class Second extends ByAnInstance {}

    /** In this order of the annotations, Spring replaces its context after ottla has prepared the test. */
    @Nested
    @Ottla(likeKafka = true)
    @SpringJUnitConfig(Empty.class)
    class Replaced {
        OttlaBroker kafka;

        @Test
        @DirtiesContext(methodMode = DirtiesContext.MethodMode.BEFORE_METHOD)
        void hasTheNewBroker() {
            assertTrue(kafka.createTopic("orders"));
        }
    }
}
