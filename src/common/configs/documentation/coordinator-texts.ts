/** The broker configs of groups and transactions: on each line a name, a space and a text. */
export const COORDINATOR_TEXTS = `
group.coordinator.rebalance.protocols The rebalance protocols that this broker supports.
group.coordinator.threads The number of threads of the group coordinator.
group.coordinator.background.threads The number of threads for background tasks of the group coordinator.
group.coordinator.append.linger.ms The time that the group coordinator batches records before it writes them.
group.coordinator.cached.buffer.max.bytes The largest buffer that the group coordinator caches for its next write.
group.initial.rebalance.delay.ms The time that a new classic group waits for further members.
group.min.session.timeout.ms The shortest session timeout that a member of a classic group may request.
group.max.session.timeout.ms The longest session timeout that a member of a classic group may request.
group.max.size The largest number of members in a classic group.
offset.metadata.max.bytes The maximum size of the metadata of an offset commit.
offsets.commit.timeout.ms The time that a write of the group coordinator waits for the replicas.
offsets.load.buffer.size The bytes that the group coordinator reads at once when it loads a partition.
offsets.retention.minutes The time that offsets are retained after their group stops consuming the topic.
offsets.retention.check.interval.ms The interval between checks for expired offsets.
offsets.topic.compression.codec The compression of __consumer_offsets: 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd.
offsets.topic.num.partitions The number of partitions with which __consumer_offsets is created.
offsets.topic.replication.factor The number of replicas with which __consumer_offsets is created.
offsets.topic.segment.bytes The segment.bytes with which __consumer_offsets is created.

group.consumer.session.timeout.ms A member of a consumer group is removed after this time without a heartbeat.
group.consumer.heartbeat.interval.ms The heartbeat interval in a consumer group.
group.consumer.max.size The largest number of members in a consumer group.
group.consumer.assignors The assignors for consumer groups. The first one is the default.
group.consumer.assignment.interval.ms The shortest time between two assignments of a consumer group.
group.consumer.assignor.offload.enable true: a background thread computes the assignments of a consumer group.
group.consumer.migration.policy The directions in which a group with members may migrate between protocols.
group.consumer.regex.refresh.interval.ms The interval at which regex subscriptions are resolved again.

group.share.session.timeout.ms A member of a share group is removed after this time without a heartbeat.
group.share.heartbeat.interval.ms The heartbeat interval in a share group.
group.share.max.size The largest number of members in a share group.
group.share.assignors The assignors for share groups. The first one is the default.
group.share.assignment.interval.ms The shortest time between two assignments of a share group.
group.share.assignor.offload.enable true: a background thread computes the assignments of a share group.
group.share.delivery.count.limit A share group archives a record after this many delivery attempts.
group.share.record.lock.duration.ms A record is released for redelivery when it is not acknowledged in this time.
group.share.partition.max.record.locks The number of records of a partition that a share group has in flight at once.
group.share.max.share.sessions The largest number of share sessions on this broker.
group.share.initialize.retry.interval.ms The retry interval for the initialization of a share partition.
group.share.persister.class.name The Java class that stores the state of share partitions.
group.share.dlq.manager.class.name The Java class that writes dead letters.
errors.deadletterqueue.auto.create.topics.enable true: a missing dead-letter topic is created.
errors.deadletterqueue.topic.name.prefix The required prefix of dead-letter topic names.
share.fetch.purgatory.purge.interval.requests The number of finished share fetches after which the purgatory is purged.
share.coordinator.threads The number of threads of the share coordinator.
share.coordinator.append.linger.ms The time that the share coordinator batches records before it writes them.
share.coordinator.cached.buffer.max.bytes The largest buffer that the share coordinator caches for its next write.
share.coordinator.load.buffer.size The bytes that the share coordinator reads at once when it loads a partition.
share.coordinator.write.timeout.ms The time that a write of the share coordinator waits for the replicas.
share.coordinator.snapshot.update.records.per.snapshot A share partition is snapshotted after this many updates.
share.coordinator.cold.partition.snapshot.interval.ms An idle share partition gets a new snapshot after this time.
share.coordinator.state.topic.prune.interval.ms The interval at which obsolete share state is pruned.
share.coordinator.state.topic.compression.codec The compression of share state: 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd.
share.coordinator.state.topic.min.isr The min.insync.replicas with which __share_group_state is created.
share.coordinator.state.topic.num.partitions The number of partitions with which __share_group_state is created.
share.coordinator.state.topic.replication.factor The number of replicas with which __share_group_state is created.
share.coordinator.state.topic.segment.bytes The segment.bytes with which __share_group_state is created.

group.streams.session.timeout.ms A member of a streams group is removed after this time without a heartbeat.
group.streams.heartbeat.interval.ms The heartbeat interval in a streams group.
group.streams.max.size The largest number of members in a streams group.
group.streams.assignors The assignors for streams groups. The first one is the default.
group.streams.assignment.interval.ms The shortest time between two assignments of a streams group.
group.streams.assignor.offload.enable true: a background thread computes the assignments of a streams group.
group.streams.initial.rebalance.delay.ms The time that a new streams group waits for further members.
group.streams.num.standby.replicas The number of standby replicas of each task.
group.streams.max.standby.replicas The highest streams.num.standby.replicas that a group may have.
group.streams.num.warmup.replicas The number of tasks whose state may be warmed up on a new member at the same time.
group.streams.max.warmup.replicas The highest streams.num.warmup.replicas that a group may have.
group.streams.acceptable.recovery.lag A member may take over a task when the lag of its state is at most this many records.
group.streams.task.offset.interval.ms The interval at which a member reports the offsets of its tasks.
group.streams.rack.aware.assignment.tags The client tags over which the replicas of a task are spread.
group.streams.topology.description.plugin.class The Java class that stores the descriptions of topologies.

transaction.max.timeout.ms The longest transaction timeout that a producer may request.
transaction.abort.timed.out.transaction.cleanup.interval.ms The interval between checks for timed-out transactions.
transactional.id.expiration.ms A transactional id expires after this time without use.
transaction.remove.expired.transaction.cleanup.interval.ms The interval between checks for expired transactional ids.
transaction.partition.verification.enable true: a leader verifies a transaction's first write with the coordinator.
transaction.two.phase.commit.enable true: an external coordinator may decide whether a transaction commits.
add.partitions.to.txn.retry.backoff.ms The backoff of a leader that finds the producer's last transaction unfinished.
add.partitions.to.txn.retry.backoff.max.ms The longest time that a write waits for the last transaction to complete.
transaction.state.log.load.buffer.size The bytes that the transaction coordinator reads at once to load a partition.
transaction.state.log.min.isr The min.insync.replicas with which __transaction_state is created.
transaction.state.log.num.partitions The number of partitions with which __transaction_state is created.
transaction.state.log.replication.factor The number of replicas with which __transaction_state is created.
transaction.state.log.segment.bytes The segment.bytes with which __transaction_state is created.
producer.id.expiration.ms A partition expires a producer id after this time without a write or an open transaction.
producer.id.expiration.check.interval.ms The interval between checks for expired producer ids.
`;
