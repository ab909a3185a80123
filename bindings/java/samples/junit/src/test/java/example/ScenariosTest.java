package example;

import static org.junit.jupiter.api.Assertions.*;

import com.google.gson.*;
import dev.ottla.OttlaBroker;
import dev.ottla.OttlaException;
import dev.ottla.Results.ClusterNode;
import dev.ottla.junit.Ottla;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Node;
import org.junit.jupiter.api.*;

/** Goal: the jar passes the scenarios that all fronts share, on one broker and on three. */
class ScenariosTest {
    static final Gson GSON = new GsonBuilder().serializeNulls().setObjectToNumberStrategy(ToNumberPolicy.BIG_DECIMAL)
            .registerTypeAdapter(byte[].class, (JsonSerializer<byte[]>) (bytes, type, context) -> new JsonPrimitive(Base64.getEncoder().encodeToString(bytes)))
            .create();

    @Nested
    @Ottla
    class OneBroker {
        @TestFactory
        Stream<DynamicTest> onOneBroker(OttlaBroker kafka) throws IOException {
            return scenariosFor(kafka, 1);
        }
    }

    @Nested
    @Ottla(brokers = 3, topics = "led:3:3", config = {"broker.session.timeout.ms=6000", "offsets.topic.num.partitions=3", "transaction.state.log.num.partitions=3"})
    class ThreeBrokers {
        private static List<List<Integer>> atStart;

        @BeforeAll
        static void describe(OttlaBroker kafka) throws Exception {
            atStart = leadersAndReplicas(kafka);
        }

        private static List<List<Integer>> leadersAndReplicas(OttlaBroker kafka) throws Exception {
            try (Admin admin = Admin.create(kafka.clientProperties())) {
                return admin.describeTopics(List.of("led")).allTopicNames().get().get("led").partitions().stream()
                        .map(partition -> Stream.concat(Stream.of(partition.leader()), partition.replicas().stream()).map(Node::id).toList()).toList();
            }
        }

        @TestFactory
        Stream<DynamicTest> onThreeBrokers(OttlaBroker kafka) throws IOException {
            return scenariosFor(kafka, 3);
        }

        @RepeatedTest(2)
        void eachTestStartsWithAllNodesAndLeaders(OttlaBroker kafka, RepetitionInfo repetition) throws Exception {
            assertEquals(List.of("running", "running", "running"), kafka.nodes().stream().map(ClusterNode::state).toList());
            assertEquals(atStart, leadersAndReplicas(kafka));
            if (repetition.getCurrentRepetition() == 2) return;
            kafka.moveLeader("led", 0);
            kafka.pause(1);
            kafka.kill(2);
            kafka.kill(3);
            kafka.partition(List.of(List.of(1), List.of(2, 3)));
        }
    }

    private static Stream<DynamicTest> scenariosFor(OttlaBroker kafka, int brokers) throws IOException {
        JsonObject file = JsonParser.parseString(Files.readString(Path.of("../../../../test/services/test-api/scenarios.json"))).getAsJsonObject();
        return file.getAsJsonArray("scenarios").asList().stream().map(JsonElement::getAsJsonObject)
                .filter(scenario -> !scenario.has("brokers") || scenario.get("brokers").getAsInt() <= brokers)
                .map(scenario -> DynamicTest.dynamicTest(scenario.get("name").getAsString(), () -> play(kafka, scenario.getAsJsonArray("steps"))));
    }

    private static void play(OttlaBroker kafka, JsonArray steps) throws Exception {
        Map<String, String> variables = new HashMap<>(Map.of("$name", "scenario-" + UUID.randomUUID()));
        Front front = new Front(kafka);
        kafka.clear();
        try (Clients clients = new Clients(kafka)) {
            for (JsonElement written : steps) {
                String text = written.toString();
                for (var variable : variables.entrySet()) text = text.replace(variable.getKey(), variable.getValue());
                JsonObject step = JsonParser.parseString(text).getAsJsonObject();
                if (step.has("client")) clients.play(step);
                else call(front, step, variables);
            }
        }
    }

    private static void call(Front front, JsonObject step, Map<String, String> variables) {
        String operation = step.get("call").getAsString();
        JsonObject input = step.getAsJsonObject("input");
        if (step.get("error") instanceof JsonObject error) {
            OttlaException failure = assertThrows(OttlaException.class, () -> front.call(operation, input), step.toString());
            assertEquals(error.get("errorName").getAsString(), failure.errorName(), failure.getMessage());
            assertTrue(failure.getMessage().contains(error.get("message").getAsString()), failure.getMessage());
            return;
        }
        JsonObject answer = GSON.toJsonTree(front.call(operation, input)).getAsJsonObject();
        if (step.has("result")) assertContains(step.get("result"), answer, step + " got " + answer);
        if (step.get("save") instanceof JsonObject save)
            save.asMap().forEach((name, member) -> variables.put("\"$" + name + "\"", answer.get(member.getAsString()).toString()));
    }

    private static void assertContains(JsonElement expected, JsonElement actual, String message) {
        if (expected instanceof JsonObject members && actual instanceof JsonObject found) {
            members.asMap().forEach((name, member) -> assertContains(member, found.get(name), message));
        } else if (expected instanceof JsonArray items && actual instanceof JsonArray found) {
            assertEquals(items.size(), found.size(), message);
            for (int i = 0; i < items.size(); i++) assertContains(items.get(i), found.get(i), message);
        } else {
            assertEquals(expected, actual, message);
        }
    }
}
