package dev.ottla;

import java.util.LinkedHashMap;
import java.util.Map;

/** A topic to create: {@code new TopicDefinition("prices").partitions(3).config("cleanup.policy", "compact")}. */
public final class TopicDefinition extends Fields<TopicDefinition> {
    private final Map<String, String> configs = new LinkedHashMap<>();

    /** A topic with the broker's defaults. */
    public TopicDefinition(String name) { set("name", name).set("configs", configs); }
    /** The number of partitions. */
    public TopicDefinition partitions(int count) { return set("partitions", count); }
    /** The number of replicas of each partition. */
    public TopicDefinition replicationFactor(int count) { return set("replicationFactor", count); }
    /** A topic config by Kafka's name. */
    public TopicDefinition config(String name, Object value) { configs.put(name, value.toString()); return this; }
}
