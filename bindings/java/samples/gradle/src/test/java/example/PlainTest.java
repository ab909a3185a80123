package example;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ottla.OttlaBroker;
import dev.ottla.junit.Ottla;
import org.junit.jupiter.api.RepeatedTest;

/** Goal: a class without Spring has its own broker in another fork of Gradle. */
@Ottla
class PlainTest {
    @RepeatedTest(2)
    void startsWithoutTheTopicOfTheOtherTest(OttlaBroker kafka) {
        assertTrue(kafka.createTopic("orders"));
    }
}
