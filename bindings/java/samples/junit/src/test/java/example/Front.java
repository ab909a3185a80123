package example;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.reflect.TypeToken;
import dev.ottla.*;
import dev.ottla.Results.State;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/** Does the operations of scenarios.json with the public methods of the jar. */
final class Front {
    private final OttlaBroker kafka;
    private final Map<Integer, Fault> faults = new HashMap<>();
    private JsonObject input;

    Front(OttlaBroker kafka) {
        this.kafka = kafka;
    }

    Object call(String operation, JsonObject fields) {
        input = fields.deepCopy();
        switch (operation) {
            case "createTopic" -> kafka.createTopic(fill(new TopicDefinition(text("name")), input));
            case "produce" -> kafka.produce(text("topic"), input.getAsJsonArray("records").asList().stream().map(Front::record).toList());
            case "clear" -> kafka.clear(fill(new ClearOptions(), input));
            case "waitForHits" -> faults.get(number("id")).waitForHits(number("hits"), millis("timeoutMs"));
            case "removeFault" -> faults.get(number("id")).remove();
            case "kill" -> kafka.kill(number("node"));
            case "start" -> kafka.start(number("node"));
            default -> {
                return ask(operation);
            }
        }
        return Map.of();
    }

    private Object ask(String operation) {
        return switch (operation) {
            case "records" -> Map.of("records", input.has("count")
                    ? kafka.waitForRecords(text("topic"), number("count"), millis("timeoutMs")) : kafka.records(text("topic")));
            case "remember" -> input.has("until") ? kafka.remember(state("base"), state("since"), state("until"))
                    : input.has("base") ? kafka.remember(state("base"), state("since")) : kafka.remember();
            case "restore" -> Map.of("notes", kafka.restore(state("state"), fill(new RestoreOptions(), input)));
            case "topics" -> Map.of("topics", kafka.topics());
            case "deleteTopic" -> Map.of("deleted", kafka.deleteTopic(text("topic")));
            case "waitForGroup" -> {
                Results.GroupStatus status = kafka.waitForGroup(text("group"), fill(new GroupExpectation(), input));
                yield Map.of("state", status.state(), "members", status.members(), "skipped", status.skipped());
            }
            case "seed" -> kafka.seed(ScenariosTest.GSON.fromJson(input, new TypeToken<Map<String, Object>>() {}));
            case "fault" -> {
                Fault fault = kafka.fault(fill(new FaultRule(), input));
                faults.put(fault.id(), fault);
                yield Map.of("id", fault.id());
            }
            case "faults" -> Map.of("faults", kafka.faults());
            case "requests" -> Map.of("requests", kafka.requests(fill(new RequestFilter(), input)));
            case "rebalance" -> kafka.rebalance(text("group"));
            case "expireMember" -> kafka.expireMember(text("group"), fill(new MemberChoice(), input));
            case "expireLocks" -> kafka.expireLocks(text("group"));
            case "compact" -> kafka.compact(text("topic"), millis("afterMs"));
            case "applyRetention" -> kafka.applyRetention(text("topic"), millis("afterMs"));
            case "expireTransaction" -> kafka.expireTransaction(text("transactionalId"));
            case "moveLeader" -> kafka.moveLeader(text("topic"), number("partition"), number("node"));
            case "moveCoordinator" -> kafka.moveCoordinator(text("group"), number("node"));
            case "moveTransactionCoordinator" -> kafka.moveTransactionCoordinator(text("transactionalId"), number("node"));
            case "nodes" -> Map.of("nodes", kafka.nodes());
            default -> throw new AssertionError("this front has no operation " + operation);
        };
    }

    private String text(String name) {
        return input.remove(name).getAsString();
    }

    private State state(String name) {
        return new State(text(name));
    }

    private int number(String name) {
        return input.remove(name).getAsInt();
    }

    private Duration millis(String name) {
        return Duration.ofMillis(input.has(name) ? input.remove(name).getAsLong() : 0);
    }

    private static RecordToWrite record(JsonElement json) {
        return json.isJsonObject() ? fill(new RecordToWrite(), json.getAsJsonObject()) : new RecordToWrite().value(json.getAsString());
    }

    /** Calls the method of a builder for each field: `delayMs` is `delay`, and each of `headers` is a `header`. */
    private static <T> T fill(T builder, JsonObject fields) {
        fields.asMap().forEach((name, value) -> {
            if (value.isJsonObject())
                value.getAsJsonObject().asMap().forEach((key, item) -> invoke(builder, name.replaceAll("s$", ""), key, item.getAsString()));
            else if (name.endsWith("Ms")) invoke(builder, name.replaceAll("Ms$", ""), Duration.ofMillis(value.getAsLong()));
            else if (name.endsWith("Bytes")) invoke(builder, name, (Object) Base64.getDecoder().decode(value.getAsString()));
            else if (name.equals("error") && value.getAsJsonPrimitive().isNumber()) ((FaultRule) builder).error(value.getAsInt());
            else if (name.equals("error")) ((FaultRule) builder).error(value.getAsString());
            else if (value.toString().equals("true")) invoke(builder, name);
            else invoke(builder, name, new Gson().<Object>fromJson(value, method(builder, name).getGenericParameterTypes()[0]));
        });
        return builder;
    }

    private static Method method(Object builder, String name) {
        return Stream.of(builder.getClass().getMethods()).filter(method -> method.getName().equals(name)).findFirst().orElseThrow();
    }

    private static void invoke(Object builder, String name, Object... arguments) {
        try {
            method(builder, name).invoke(builder, arguments);
        } catch (ReflectiveOperationException e) {
            throw new AssertionError(e);
        }
    }
}
