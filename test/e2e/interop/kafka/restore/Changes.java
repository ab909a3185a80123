import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.*;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.*;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.*;
import org.apache.kafka.common.resource.*;

/**
 * Changes a cluster at random through Apache Kafka's admin client, returns to nested states, and compares all that the client can
 * describe. Arguments: the file with the client's settings, the URL of the calls, name:password, the first seed, the number of seeds.
 */
public class Changes {
    interface Change { KafkaFuture<?> start() throws Exception; }

    static final int MAX_FURTHER_SEEDS = 50;
    static final List<String> TOPICS = List.of("orders", "invoices", "audit", "a.b");
    static final List<String> GROUPS = List.of("billing", "shipping", "__proto__");
    static final List<String> USERS = List.of("anna", "ben");
    static final Map<ConfigResource.Type, List<String>> CONFIGS = Map.of(
            ConfigResource.Type.TOPIC, List.of("retention.ms=60000", "retention.ms=-1", "cleanup.policy=compact", "max.message.bytes=200",
                    "min.insync.replicas=1", "min.cleanable.dirty.ratio=0.10"),
            ConfigResource.Type.BROKER, List.of("message.max.bytes=500000", "log.retention.ms=3600000", "log.retention.ms=7200000",
                    "min.insync.replicas=2", "compression.type=gzip", "log.cleanup.policy=compact"),
            ConfigResource.Type.GROUP, List.of("consumer.session.timeout.ms=50000", "share.auto.offset.reset=earliest"),
            ConfigResource.Type.CLIENT_METRICS, List.of("interval.ms=60000", "metrics=org.apache.kafka.producer."),
            ConfigResource.Type.BROKER_LOGGER, List.of("kafka=WARN", "kafka.server.ReplicaManager=ERROR", "root=WARN"));

    final Admin admin;
    final String url;
    final String login;
    final HttpClient http = HttpClient.newHttpClient();
    final List<Integer> brokers;
    final Map<String, Change> changes = new TreeMap<>();
    final Map<String, Integer> counts = new TreeMap<>();
    Random random;

    public static void main(String[] args) throws Exception {
        Properties settings = new Properties();
        try (var reader = Files.newBufferedReader(Path.of(args[0]))) { settings.load(reader); }
        // A change of a missing topic is rejected at once, in place of being tried again for a minute.
        settings.put("retries", "3");
        settings.put("retry.backoff.ms", "10");
        try (Admin admin = Admin.create(settings)) {
            Changes run = new Changes(admin, args[1], args[2]);
            long first = Long.parseLong(args[3]);
            int count = Integer.parseInt(args[4]);
            // Some kinds of change rarely fit the state, so further seeds follow until each kind has been made.
            for (int i = 0; i < count || (run.counts.size() < run.changes.size() && i < count + MAX_FURTHER_SEEDS); i++) run.play(first + i);
            run.changes.keySet().forEach(kind -> System.out.println("made " + kind + " " + run.counts.getOrDefault(kind, 0)));
        }
    }

    Changes(Admin admin, String url, String login) throws Exception {
        this.admin = admin;
        this.url = url;
        this.login = login;
        brokers = admin.describeCluster().nodes().get().stream().map(Node::id).sorted().toList();
        addTopicChanges();
        addSettingChanges();
        addGroupChanges();
    }

    void play(long seed) throws Exception {
        random = new Random(seed);
        change();
        String outer = remember();
        Set<String> ofOuter = describe();
        change();
        String inner = remember();
        Set<String> ofInner = describe();
        change();
        restore(inner, ofInner, seed);
        change();
        restore(outer, ofOuter, seed);
        if (random.nextBoolean()) restore(inner, ofInner, seed);
    }

    void change() throws Exception {
        for (int i = 0; i < 12; i++) {
            String kind = any(List.copyOf(changes.keySet()));
            try {
                changes.get(kind).start().get();
                counts.merge(kind, 1, Integer::sum);
            } catch (ExecutionException rejected) {
                // The change does not fit the present state.
            }
        }
    }

    <T> T any(List<T> values) { return values.get(random.nextInt(values.size())); }

    TopicPartition anyPartition() { return new TopicPartition(any(TOPICS), random.nextInt(4) / 3); }

    List<Integer> anyReplicas() {
        List<Integer> replicas = new ArrayList<>(brokers);
        Collections.shuffle(replicas, random);
        return replicas.subList(0, 1 + random.nextInt(replicas.size()));
    }

    void addTopicChanges() {
        Change create = () -> admin.createTopics(List.of(new NewTopic(any(TOPICS), 1 + random.nextInt(3), (short) anyReplicas().size()))).all();
        changes.put("createTopics", create);
        changes.put("createMoreTopics", create);
        changes.put("deleteTopics", () -> admin.deleteTopics(List.of(any(TOPICS))).all());
        changes.put("createPartitions", () -> admin.createPartitions(Map.of(any(TOPICS), NewPartitions.increaseTo(2 + random.nextInt(4)))).all());
        changes.put("reassign", () -> admin.alterPartitionReassignments(Map.of(anyPartition(), Optional.of(new NewPartitionReassignment(anyReplicas())))).all());
        changes.put("elect", () -> admin.electLeaders(ElectionType.PREFERRED, null).partitions());
    }

    void addSettingChanges() {
        for (ConfigResource.Type type : CONFIGS.keySet()) changes.put("configsOf" + type, () -> {
            String name = switch (type) {
                case TOPIC -> any(TOPICS);
                case GROUP, CLIENT_METRICS -> any(GROUPS);
                default -> type == ConfigResource.Type.BROKER && random.nextBoolean() ? "" : any(brokers).toString();
            };
            String[] pair = any(CONFIGS.get(type)).split("=");
            var op = new AlterConfigOp(new ConfigEntry(pair[0], pair[1]), random.nextInt(3) > 0 ? AlterConfigOp.OpType.SET : AlterConfigOp.OpType.DELETE);
            return admin.incrementalAlterConfigs(Map.of(new ConfigResource(type, name), List.of(op))).all();
        });
        changes.put("createAcls", () -> admin.createAcls(List.of(new AclBinding(
                new ResourcePattern(any(List.of(ResourceType.TOPIC, ResourceType.GROUP)), any(List.of("orders", "*")), any(List.of(PatternType.LITERAL, PatternType.PREFIXED))),
                new AccessControlEntry("User:" + any(USERS), "*", any(List.of(AclOperation.READ, AclOperation.ALL)), any(List.of(AclPermissionType.ALLOW, AclPermissionType.DENY)))))).all());
        changes.put("deleteAcls", () -> admin.deleteAcls(List.of(new AclBindingFilter(ResourcePatternFilter.ANY,
                new AccessControlEntryFilter("User:" + any(USERS), null, AclOperation.ANY, AclPermissionType.ANY)))).all());
        changes.put("quotas", () -> {
            Map<String, String> entity = new HashMap<>();
            for (String type : any(List.of(List.of("user"), List.of("client-id"), List.of("user", "client-id"))))
                entity.put(type, random.nextInt(4) == 0 ? null : any(USERS));
            var op = new ClientQuotaAlteration.Op(any(List.of("producer_byte_rate", "consumer_byte_rate")), random.nextInt(3) == 0 ? null : 1000.0 + random.nextInt(3));
            return admin.alterClientQuotas(List.of(new ClientQuotaAlteration(new ClientQuotaEntity(entity), List.of(op)))).all();
        });
        changes.put("users", () -> {
            ScramMechanism mechanism = any(List.of(ScramMechanism.SCRAM_SHA_256, ScramMechanism.SCRAM_SHA_512));
            return admin.alterUserScramCredentials(List.of(random.nextInt(3) == 0 ? new UserScramCredentialDeletion(any(USERS), mechanism)
                    : new UserScramCredentialUpsertion(any(USERS), new ScramCredentialInfo(mechanism, 4096 + random.nextInt(9)), "secret"))).all();
        });
        changes.put("features", () -> {
            var update = random.nextBoolean() ? new FeatureUpdate((short) 0, FeatureUpdate.UpgradeType.SAFE_DOWNGRADE) : new FeatureUpdate((short) 1, FeatureUpdate.UpgradeType.UPGRADE);
            return admin.updateFeatures(Map.of(any(List.of("streams.version", "group.version")), update), new UpdateFeaturesOptions()).all();
        });
    }

    void addGroupChanges() {
        Change commit = () -> admin.alterConsumerGroupOffsets(any(GROUPS), Map.of(anyPartition(), new OffsetAndMetadata(random.nextInt(9), any(USERS)))).all();
        changes.put("commit", commit);
        changes.put("commitMore", commit);
        changes.put("deleteOffsets", () -> admin.deleteConsumerGroupOffsets(any(GROUPS), Set.of(anyPartition())).all());
        changes.put("deleteGroups", () -> admin.deleteConsumerGroups(List.of(any(List.of("billing", "shipping", "queue")))).all());
        changes.put("shareOffsets", () -> admin.alterShareGroupOffsets("queue", Map.of(anyPartition(), (long) random.nextInt(9))).all());
    }

    String call(String path) throws Exception {
        var request = HttpRequest.newBuilder(URI.create(url + "/ottla/v1" + path)).version(HttpClient.Version.HTTP_1_1)
                .header("Authorization", "Basic " + Base64.getEncoder().encodeToString(login.getBytes())).POST(HttpRequest.BodyPublishers.ofString("{}"));
        var response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() != 200) throw new IllegalStateException(path + ": " + response.body());
        return response.body();
    }

    String remember() throws Exception {
        while (!admin.listPartitionReassignments().reassignments().get().isEmpty()) Thread.sleep(10);
        return call("/states").replaceAll("(?s).*\"(\\w+)\".*", "$1");
    }

    void restore(String state, Set<String> before, long seed) throws Exception {
        String answer = call("/states/" + state + "/restore");
        if (!answer.contains("[]")) System.out.println("seed " + seed + " has " + answer);
        Set<String> after = describe();
        for (String fact : before) if (!after.contains(fact)) System.out.println("seed " + seed + " lacks " + fact);
        for (String fact : after) if (!before.contains(fact)) System.out.println("seed " + seed + " keeps " + fact);
    }

    /** A line for each fact. The order of an ISR and the ids of topics are no facts that a test could rely on. */
    Set<String> describe() throws Exception {
        Set<String> facts = new TreeSet<>();
        Set<String> names = admin.listTopics().names().get();
        admin.describeTopics(names).allTopicNames().get().forEach((name, topic) -> topic.partitions().forEach(partition -> facts.add(
                "partition " + name + "-" + partition.partition() + " leader " + partition.leader().id() + " replicas "
                        + partition.replicas().stream().map(Node::id).toList() + " isr " + partition.isr().stream().map(Node::id).sorted().toList())));
        facts.add("reassignments " + admin.listPartitionReassignments().reassignments().get());
        Set<ConfigResource> resources = new HashSet<>(admin.listConfigResources(Set.of(), new ListConfigResourcesOptions()).all().get());
        resources.removeIf(resource -> resource.type() == ConfigResource.Type.TOPIC && !names.contains(resource.name()));
        resources.add(new ConfigResource(ConfigResource.Type.BROKER, ""));
        admin.describeConfigs(resources).all().get().forEach((resource, config) -> config.entries().stream()
                // What a topic or group inherits depends on the broker that answers. The brokers' own values are compared.
                .filter(entry -> resource.type().name().startsWith("BROKER") || entry.source().name().equals("DYNAMIC_" + resource.type() + "_CONFIG"))
                .forEach(entry -> facts.add("config " + resource + " " + entry.name() + "=" + entry.value() + " " + entry.source())));
        for (AclBinding acl : admin.describeAcls(AclBindingFilter.ANY).values().get()) facts.add("acl " + acl);
        admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get().forEach((entity, values) -> facts.add("quota " + entity + new TreeMap<>(values)));
        admin.describeUserScramCredentials().all().get().forEach((name, user) -> user.credentialInfos().forEach(info -> facts.add("user " + name + " " + info)));
        facts.add("features " + new TreeMap<>(admin.describeFeatures().featureMetadata().get().finalizedFeatures()));
        for (GroupListing group : admin.listGroups().all().get()) {
            String id = group.groupId();
            facts.add("group " + group);
            if (group.type().orElseThrow() != GroupType.SHARE)
                admin.listConsumerGroupOffsets(id).partitionsToOffsetAndMetadata().get().forEach((at, offset) -> facts.add("offset " + id + " " + at + " " + offset));
            else admin.listShareGroupOffsets(Map.of(id, new ListShareGroupOffsetsSpec())).partitionsToOffsetInfo(id).get()
                    .forEach((at, info) -> { if (info != null) facts.add("start " + id + " " + at + " " + info.startOffset()); });
        }
        return facts;
    }
}
