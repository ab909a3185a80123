package counting;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ottla.OttlaBroker;
import dev.ottla.RequestFilter;
import dev.ottla.junit.Ottla;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.RepeatedTest;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.config.StreamsBuilderFactoryBean;

@SpringBootTest(properties = {
    "spring.kafka.streams.application-id=count",
    "spring.kafka.streams.state-dir=target/streams-${random.uuid}",
    "spring.kafka.streams.properties.processing.guarantee=exactly_once_v2"})
@Ottla(topics = {"words", "counts"})
class WordCountTest {
    @RepeatedTest(4)
    void countsAWord(OttlaBroker kafka) {
        String word = UUID.randomUUID().toString();
        kafka.produce("words", word);
        var counts = kafka.waitForRecords("counts", 1, Duration.ofMinutes(1));
        assertEquals(List.of(word + "=1"), counts.stream().map(count -> count.key() + "=" + count.value()).toList());
    }

    @RepeatedTest(2)
    void leavesItsWorkInFlight(OttlaBroker kafka) {
        assertEquals(List.of(), kafka.records("counts"));
        kafka.produce("words", "tea", "cake", "tea");
        assertEquals(List.of(), kafka.requests(new RequestFilter().api("JoinGroup")));
    }

    private static Object closedAtStart;

    /** Streams closes the tasks of a fenced producer, and creates them again. It may also do so in the rebalances of its start. */
    private static Object closedTasks(StreamsBuilderFactoryBean streams) {
        return streams.getKafkaStreams().metrics().values().stream().filter(metric -> metric.metricName().name().equals("task-closed-total"))
                .findFirst().orElseThrow().metricValue();
    }

    @BeforeAll
    static void countClosedTasks(@Autowired StreamsBuilderFactoryBean streams) {
        closedAtStart = closedTasks(streams);
    }

    @AfterAll
    static void wasNeverFencedAndKeptItsTopics(@Autowired StreamsBuilderFactoryBean streams, OttlaBroker kafka) {
        assertEquals(closedAtStart, closedTasks(streams));
        assertEquals(2, kafka.topics().stream().filter(topic -> topic.matches("count-.*-(changelog|repartition)")).count());
    }
}
