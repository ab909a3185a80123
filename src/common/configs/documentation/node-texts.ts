/** The broker configs of a node, its logs and remote storage: on each line a name, a space and a text. */
export const NODE_TEXTS = `
node.id The id of this node. No other node of the cluster may have it.
broker.id The old name of node.id.
process.roles The roles of this node: broker, controller, or both.
broker.rack The rack of this broker. The replicas of a partition are spread over racks.
listeners The addresses on which the node listens, as NAME://host:port.
advertised.listeners The addresses that this node advertises to clients and other nodes.
listener.security.protocol.map The security protocol of each listener, as NAME:PROTOCOL.
controller.listener.names The listeners of controllers. Nodes use the first one to reach a controller.
inter.broker.listener.name The listener that brokers use to reach each other.
early.start.listeners The listeners that open before the authorizer is ready.
server.max.startup.time.ms The timeout for the startup of the node.
config.providers Plug-ins that resolve placeholders in config values.
alter.config.policy.class.name A Java class that may reject config changes.
create.topic.policy.class.name A Java class that may reject new topics.
unstable.api.versions.enable true: API versions that are not released yet are served.
unstable.feature.versions.enable true: feature levels that are not released yet may be used.

connections.max.idle.ms A connection is closed after this time without a request.
max.connections The largest number of open connections.
max.connections.per.ip The largest number of open connections from one address.
max.connections.per.ip.overrides Connection limit overrides for individual addresses, as address:count.
max.connection.creation.rate The largest number of new connections per second.
socket.listen.backlog.size The number of new connections that may wait to be accepted.
socket.request.max.bytes The largest request. A larger one closes its connection.
socket.receive.buffer.bytes The size of a socket's receive buffer.
socket.send.buffer.bytes The size of a socket's send buffer.
socket.connection.setup.timeout.ms The timeout of the first attempt to connect to another node.
socket.connection.setup.timeout.max.ms The maximum timeout of each further connection attempt.
queued.max.request.bytes The memory for the requests of all connections together.
queued.max.requests The number of requests that may wait for a thread.
request.timeout.ms The timeout of this node's requests to other nodes.
fetch.max.bytes The maximum bytes of records in one response. The first batch is always sent.
max.incremental.fetch.session.cache.slots The number of fetch sessions that the broker caches.
max.request.partition.size.limit The largest number of partitions in one DescribeTopicPartitions response.
num.network.threads The number of threads that read and write the sockets of a listener.
num.io.threads The number of threads that handle requests.
background.threads The number of threads for periodic tasks.
fetch.purgatory.purge.interval.requests The number of finished fetches after which the purgatory is purged.
producer.purgatory.purge.interval.requests The number of finished produce requests after which the purgatory is purged.
delete.records.purgatory.purge.interval.requests The number of finished deletions after which the purgatory is purged.

broker.heartbeat.interval.ms The interval between heartbeats of a broker to the controller.
broker.session.timeout.ms A broker is fenced after this time without a heartbeat.
initial.broker.registration.timeout.ms The timeout for a starting broker to register with a controller.
controlled.shutdown.enable true: a broker transfers partition leadership before it shuts down.
controller.socket.timeout.ms The inactivity timeout of a socket between a broker and a controller.
controller.performance.always.log.threshold.ms A controller event is logged when it takes longer.
controller.performance.sample.period.ms The interval between log lines about the controller's performance.
controller.quorum.voters The controllers of a fixed quorum, as id@host:port.
controller.quorum.bootstrap.servers The addresses at which a node discovers the quorum.
controller.quorum.auto.join.enable true: a controller adds itself to the voters.
controller.quorum.append.linger.ms The time that the leader batches metadata records before it writes them.
controller.quorum.election.timeout.ms An election starts again when it has no winner after this time.
controller.quorum.election.backoff.max.ms The maximum backoff between two elections.
controller.quorum.fetch.timeout.ms A voter starts an election after this time without a fetch response from the leader.
controller.quorum.fetch.max.bytes The maximum bytes of metadata records in one fetch.
controller.quorum.fetch.snapshot.max.bytes The largest chunk of a metadata snapshot in one fetch.
controller.quorum.request.timeout.ms The timeout of a node's requests within the quorum.
controller.quorum.retry.backoff.ms The backoff after a failed request within the quorum.
metadata.log.dir The directory of the metadata log. The default is the first of log.dirs.
metadata.log.segment.bytes The size at which the metadata log rolls a new segment.
metadata.log.segment.ms The age at which the metadata log rolls a new segment.
metadata.log.max.record.bytes.between.snapshots A snapshot of the metadata is taken after this many new bytes.
metadata.log.max.snapshot.interval.ms A snapshot of changed metadata is taken after this time.
metadata.max.idle.interval.ms The controller writes a no-op record after this time without a change. 0 means never.
metadata.max.retention.bytes Old metadata files are deleted when log and snapshots together are larger.
metadata.max.retention.ms Metadata files are deleted at this age, if a snapshot covers them.
internal.metadata.delete.delay.millis The time before deleted metadata files are removed.
internal.metadata.log.segment.bytes Replaces metadata.log.segment.bytes and has no lower limit.
internal.metadata.max.batch.size.in.bytes The largest batch in the metadata log.

auto.create.topics.enable true: a topic is created when a client first requests it.
delete.topic.enable false: requests to delete topics are rejected.
num.partitions The number of partitions of a topic that is created without one.
default.replication.factor The number of replicas of a topic that is created without one.
auto.leader.rebalance.enable true: leadership returns to the preferred replica of each partition.
leader.imbalance.check.interval.seconds The interval between checks for partitions that are not led by their preferred replica.
unclean.leader.election.interval.ms The interval between checks for partitions that need an unclean election.

num.replica.fetchers The number of connections on which this broker fetches from each leader.
replica.fetch.backoff.ms The backoff of a follower after a failed fetch.
replica.fetch.max.bytes The maximum bytes of records of one partition in a follower's fetch.
replica.fetch.response.max.bytes The maximum bytes of records in a follower's whole fetch.
replica.fetch.min.bytes The bytes of records for which a follower's fetch waits.
replica.fetch.wait.max.ms The longest time that a follower's fetch waits for records.
replica.lag.time.max.ms A follower leaves the ISR when it has not caught up for this time.
replica.high.watermark.checkpoint.interval.ms The interval between checkpoints of the high watermarks.
replica.selector.class The selector of the replica from which a consumer fetches. The default is the leader.
replica.socket.receive.buffer.bytes The size of the receive buffer of a follower's socket.
replica.socket.timeout.ms The timeout of a follower's requests to its leader.
leader.replication.throttled.rate The bytes per second that this broker sends for throttled replicas.
follower.replication.throttled.rate The bytes per second that this broker fetches for throttled replicas.
replication.quota.window.num The number of windows over which throttled replication is measured.
replication.quota.window.size.seconds The length of a window in which throttled replication is measured.

log.dirs The directories for the logs of partitions.
log.dir The directory for the logs of partitions, when log.dirs is not set.
cordoned.log.dirs The directories of log.dirs that get no new replicas. * means all.
log.dir.failure.timeout.ms The broker stops when it cannot report a failed directory to the controller in this time.
replica.alter.log.dirs.io.max.bytes.per.second The bytes per second that move between this broker's directories.
alter.log.dirs.replication.quota.window.num The number of windows over which moves between directories are measured.
alter.log.dirs.replication.quota.window.size.seconds The length of a window in which moves are measured.
num.replica.alter.log.dirs.threads The number of threads that move replicas between directories.
num.recovery.threads.per.data.dir The number of threads that load the logs of a directory at startup.
log.retention.hours log.retention.ms in hours. The smallest unit that is set takes precedence.
log.retention.minutes log.retention.ms in minutes. The smallest unit that is set takes precedence.
log.roll.hours log.roll.ms in hours. It applies when that one is not set.
log.roll.jitter.hours log.roll.jitter.ms in hours. It applies when that one is not set.
log.retention.check.interval.ms The interval between checks for segments that retention deletes.
log.initial.task.delay.ms The delay after startup before retention and checkpoints begin.
log.flush.scheduler.interval.ms The interval between checks for logs whose flush.ms has elapsed.
log.flush.offset.checkpoint.interval.ms The maximum interval between checkpoints of the recovery points.
log.flush.start.offset.checkpoint.interval.ms The maximum interval between checkpoints of the log start offsets.
log.cleaner.enable false: no topic is compacted, not even the internal ones.
log.cleaner.backoff.ms The backoff of the log cleaner when it has nothing to do.
log.cleaner.dedupe.buffer.size The memory for deduplicating keys in one compaction.
log.cleaner.io.buffer.load.factor The fraction of the dedupe buffer that compaction may fill.
log.cleaner.io.buffer.size The memory for the I/O buffers of compaction.
log.cleaner.io.max.bytes.per.second The bytes per second that compaction may process.
log.cleaner.threads The number of log cleaner threads.

metric.reporters Metrics reporters. In ottla, any name but the JmxReporter turns on the receiver of client metrics.
telemetry.max.bytes The largest push of a client's metrics.
metrics.num.samples The number of windows over which rates are measured.
metrics.sample.window.ms The length of a window in which rates are measured.
metrics.recording.level The detail level of metrics: INFO, DEBUG or TRACE.
kafka.metrics.reporters Java classes that report the legacy (Yammer) broker metrics.
kafka.metrics.polling.interval.secs The interval between reports to kafka.metrics.reporters.

remote.log.storage.system.enable true: topics may move old segments to remote storage.
remote.log.storage.manager.class.name The Java class that reads and writes remote storage.
remote.log.storage.manager.class.path The class path of the Java class that reads and writes remote storage.
remote.log.storage.manager.impl.prefix The prefix of the properties for the remote storage manager.
remote.log.metadata.manager.class.name The Java class that manages remote segment metadata.
remote.log.metadata.manager.class.path The class path of the Java class that manages remote segment metadata.
remote.log.metadata.manager.impl.prefix The prefix of the properties for the remote log metadata manager.
remote.log.metadata.manager.listener.name The listener for the class that manages remote segment metadata.
remote.log.metadata.custom.metadata.max.bytes The largest custom metadata that a plug-in may store for a remote segment.
remote.fetch.max.wait.ms The longest time that a fetch waits for remote storage.
remote.list.offsets.request.timeout.ms The longest time that a ListOffsets request waits for remote storage.
remote.log.index.file.cache.total.size.bytes The local disk space for indexes of remote segments.
remote.log.index.file.cache.ttl.ms The time that an unused index of a remote segment is cached on the local disk.
remote.log.manager.copier.thread.pool.size The number of threads that copy segments to remote storage.
remote.log.manager.expiration.thread.pool.size The number of threads that delete expired remote segments.
remote.log.manager.follower.thread.pool.size The number of threads that update remote storage offsets on followers.
remote.log.manager.thread.pool.size The old name of remote.log.manager.follower.thread.pool.size.
remote.log.manager.copy.max.bytes.per.second The bytes per second that are copied to remote storage.
remote.log.manager.copy.quota.window.num The number of windows over which remote writes are measured.
remote.log.manager.copy.quota.window.size.seconds The length of a window in which remote writes are measured.
remote.log.manager.fetch.max.bytes.per.second The bytes per second that are fetched from remote storage.
remote.log.manager.fetch.quota.window.num The number of windows over which remote reads are measured.
remote.log.manager.fetch.quota.window.size.seconds The length of a window in which remote reads are measured.
remote.log.manager.task.interval.ms The interval between checks for segments to copy or to delete remotely.
remote.log.manager.task.retry.backoff.ms The initial backoff after a failed remote storage task.
remote.log.manager.task.retry.backoff.max.ms The maximum backoff after a failed remote storage task.
remote.log.manager.task.retry.jitter The jitter of the backoff after a failed remote storage task.
remote.log.reader.threads The number of threads that read remote storage.
remote.log.reader.max.pending.tasks The number of remote reads that may wait for a thread.
follower.fetch.last.tiered.offset.enable true: a new follower skips the records that are in remote storage.
`;
