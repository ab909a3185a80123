/** The configs of topics in plain words, those that people need most first. */
export const TOPIC_TEXTS: Readonly<Record<string, string>> = {
  'cleanup.policy':
    'delete: old records are deleted. compact: the newest record of each key stays. Both together are possible.',
  'retention.ms': 'Older records are deleted. -1 keeps them forever.',
  'retention.bytes': 'The size above which the oldest segments of a partition are deleted. -1 sets no limit.',
  'segment.bytes':
    'The size at which a partition rolls a new segment. Retention and compaction work on whole segments.',
  'segment.ms': 'The age at which a partition rolls a new segment, even when the active one is not full.',
  'min.insync.replicas':
    'A producer with acks=all gets an error when fewer replicas than this are in sync. It protects records against broker failures.',
  'max.message.bytes': 'The largest batch of records that a producer may send, after compression.',
  'compression.type': 'The compression on disk. producer keeps the batches as they arrive.',
  'message.timestamp.type':
    'CreateTime: the time that the producer wrote into the record. LogAppendTime: the time at which the broker got it.',
  'message.timestamp.before.max.ms': 'A record is rejected when its timestamp is further in the past.',
  'message.timestamp.after.max.ms': 'A record is rejected when its timestamp is further in the future.',
  'delete.retention.ms':
    'Compaction keeps a tombstone (a record with a null value) for this time, so that all consumers see it.',
  'min.cleanable.dirty.ratio':
    'Compaction begins when this fraction of a partition is not yet compacted. 0.5 is half of it.',
  'min.compaction.lag.ms': 'Compaction does not touch a record before it has this age.',
  'max.compaction.lag.ms': 'Compaction begins at this age at the latest, however few records are new.',
  'unclean.leader.election.enable':
    'true: an out-of-sync replica may become leader when no other is left. The partition is available again, but records are lost.',
  'flush.messages':
    'The number of records after which the log is fsynced. Durability usually comes from replicas instead.',
  'flush.ms': 'The time after which the log is fsynced. Durability usually comes from replicas instead.',
  'file.delete.delay.ms':
    'How long files of a deleted topic, or those that retention or compaction drops, stay on a disk with free space.',
  'index.interval.bytes': 'The bytes between two entries of the offset index.',
  'segment.index.bytes': 'The largest size of an index.',
  'segment.jitter.ms': 'The maximum jitter by which segments roll earlier, so that not all partitions roll at once.',
  preallocate: 'true: a new segment file is preallocated to its full size.',
  'compression.gzip.level': 'A higher level makes gzip smaller and slower.',
  'compression.lz4.level': 'A higher level makes lz4 smaller and slower.',
  'compression.zstd.level': 'A higher level makes zstd smaller and slower.',
  'max.decompressed.message.bytes': 'The largest record in a compressed batch, after decompression.',
  'leader.replication.throttled.replicas': 'The replicas that are throttled on the leader side during a reassignment.',
  'follower.replication.throttled.replicas':
    'The replicas that are throttled on the follower side during a reassignment.',
  'remote.storage.enable': 'true: old segments move to remote storage (tiered storage).',
  'local.retention.ms': 'With remote storage: the age up to which records are also retained locally.',
  'local.retention.bytes': 'With remote storage: the size up to which a partition is also retained locally.',
  'remote.copy.lag.ms': 'With remote storage: the age that a segment must have before it is copied there.',
  'remote.copy.lag.bytes':
    'With remote storage: the size of newer records that a segment waits for before it is copied there.',
  'remote.log.copy.disable': 'true: no more segments are copied to remote storage. Those there stay readable.',
  'remote.log.delete.on.disable': 'true: the remote segments are deleted when remote storage is turned off.',
  'errors.deadletterqueue.group.enable': 'true: share groups may use this topic as their dead-letter queue.',
  'internal.segment.bytes': 'Replaces segment.bytes and has no lower limit. It is meant for tests.',
  'message.timestamp.difference.max.ms':
    'Removed in Kafka 4.0. A record is rejected when its timestamp is further in the past or future, unless that side has its own limit.',
  'message.downconversion.enable':
    'Removed in Kafka 4.0. false: consumers that need message format 0 or 1 get an error.',
  'message.format.version': 'Removed in Kafka 4.0. The release whose message format the log has.',
};
