package example;

import static org.junit.jupiter.api.Assertions.*;

import dev.ottla.OttlaBroker;
import dev.ottla.OttlaException;
import dev.ottla.junit.Ottla;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Goal: the address for containers and the options from {@code @EmbeddedKafka} work without Spring, and a wrong one is named. */
class OptionsTest {
    @Nested
    @Ottla(containers = true)
    class ForContainers {
        @Test
        void givesTheAddressOfTheirPort(OttlaBroker kafka) throws Exception {
            String address = kafka.containers().bootstrapServers();
            assertTrue(address.matches("host\\.docker\\.internal:\\d+"), address);
            assertEquals("http://" + address, kafka.containers().registryUrl());
            assertEquals(List.of("host.docker.internal:host-gateway"), kafka.containers().extraHosts());
            // Docker Desktop forwards a container to the same port on the loopback address.
            new Socket("127.0.0.1", Integer.parseInt(address.split(":")[1])).close();
        }
    }

    @Nested
    @Ottla(count = 2, ports = {0, 0}, partitions = 3, topics = {"plain", "own:1", "compacted:::cleanup.policy=compact"}, containers = true)
    class Cluster {
        @Test
        void hasItsBrokersAndPartitions(OttlaBroker kafka) {
            assertEquals(2, kafka.nodes().size());
            assertEquals(2, kafka.containers().bootstrapServers().split(",").length);
            kafka.createTopic("later");
            assertEquals(List.of(3, 1, 3), Stream.of("plain", "own", "later").map(topic -> kafka.applyRetention(topic).partitions().size()).toList());
            assertEquals(3, kafka.compact("compacted").partitions().size());
        }
    }

    @Test
    void namesTheOptionForContainers() {
        try (OttlaBroker kafka = dev.ottla.Ottla.start()) {
            assertTrue(assertThrows(OttlaException.class, kafka::containers).getMessage().contains("@Ottla(containers = true)"));
        }
    }

    /** Only the test below runs these classes. */
    abstract static class Wrong {
        @Test
        void neverRuns() {}
    }

    @Ottla(partitions = 0)
    static class NoPartitions extends Wrong {}

    @Ottla(count = 2, brokers = 3)
    static class TwoCounts extends Wrong {}

    @Ottla(count = 2, ports = {9092, 9093})
    static class PortsOfCluster extends Wrong {}

    @Ottla(restoreTimeoutMs = -1)
    static class NegativeTimeout extends Wrong {}

    @Ottla(ports = 70000)
    static class LargePort extends Wrong {}

    @Ottla(topics = "${topic:orders}")
    static class Placeholder extends Wrong {}

    @Ottla(brokerPropertiesLocation = "broker.properties")
    static class Resource extends Wrong {}

    static Stream<Map.Entry<Class<?>, String>> wrongOptions() {
        return Stream.of(Map.entry(NoPartitions.class, "partitions of @Ottla must be at least 1, received 0"),
                Map.entry(TwoCounts.class, "another name for brokers"),
                Map.entry(PortsOfCluster.class, "a cluster takes free ports"),
                Map.entry(NegativeTimeout.class, "restoreTimeoutMs of @Ottla must not be negative"),
                Map.entry(LargePort.class, "70000"),
                Map.entry(Placeholder.class, "the topic ${topic:orders} of @Ottla has a placeholder without a value"),
                Map.entry(Resource.class, "needs spring-core"));
    }

    @ParameterizedTest
    @MethodSource("wrongOptions")
    void namesAWrongOption(Map.Entry<Class<?>, String> wrong) {
        String message = ExtensionTest.run(wrong.getKey()).getFailures().get(0).getException().getMessage();
        assertTrue(message.contains(wrong.getValue()), message);
    }
}
