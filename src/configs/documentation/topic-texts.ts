/** The configs of topics in plain words, those that people need most first. */
export const TOPIC_TEXTS: Readonly<Record<string, string>> = {
  'cleanup.policy':
    'delete: old records are deleted. compact: the newest record of each key stays. Both together are possible.',
  'retention.ms': 'Records that are older are deleted. -1 keeps them forever.',
  'retention.bytes': 'A partition that is larger loses its oldest records. -1 sets no limit.',
  'segment.bytes': 'The size at which a partition begins a new file. Records are deleted and compacted by whole files.',
  'segment.ms': 'The age at which a partition begins a new file, even when the present one is small.',
  'min.insync.replicas':
    'A producer with acks=all gets an error when fewer replicas than this are in sync. It protects records against lost nodes.',
  'max.message.bytes': 'The largest batch of records that a producer may send, after compression.',
  'compression.type': 'The compression on disk. producer keeps the batches as they arrive.',
  'message.timestamp.type':
    'CreateTime: the time that the producer wrote into the record. LogAppendTime: the time at which the broker got it.',
  'message.timestamp.before.max.ms': 'A record is refused when its time is further in the past.',
  'message.timestamp.after.max.ms': 'A record is refused when its time is further in the future.',
  'delete.retention.ms':
    'Compaction keeps a deletion (a record without a value) for this time, so that all readers see it.',
  'min.cleanable.dirty.ratio': 'Compaction begins when this part of a partition is new. 0.5 is half of it.',
  'min.compaction.lag.ms': 'Compaction does not touch a record before it has this age.',
  'max.compaction.lag.ms': 'Compaction begins at this age at the latest, however few records are new.',
  'unclean.leader.election.enable':
    'true: a replica that lacks records may lead when no other is left. The partition works again, but records are lost.',
  'flush.messages':
    'The number of records after which the disk is synced. Usually replicas protect records, not syncs.',
  'flush.ms': 'The time after which the disk is synced. Usually replicas protect records, not syncs.',
  'file.delete.delay.ms':
    'The time for which the files of a deleted topic, or those that retention or compaction drops, stay on a disk with room.',
  'index.interval.bytes': 'The distance between two entries in the index of offsets.',
  'segment.index.bytes': 'The largest size of an index.',
  'segment.jitter.ms': 'A random time that files begin earlier, so that not all partitions begin one at once.',
  preallocate: 'true: a new file gets its full size at once.',
  'compression.gzip.level': 'A higher level makes gzip smaller and slower.',
  'compression.lz4.level': 'A higher level makes lz4 smaller and slower.',
  'compression.zstd.level': 'A higher level makes zstd smaller and slower.',
  'max.decompressed.message.bytes': 'The largest record in a compressed batch, after decompression.',
  'leader.replication.throttled.replicas': 'The replicas for which leaders send slowly during a move.',
  'follower.replication.throttled.replicas': 'The replicas that fetch slowly during a move.',
  'remote.storage.enable': 'true: old files move to remote storage.',
  'local.retention.ms': 'With remote storage: the age up to which records also stay on this disk.',
  'local.retention.bytes': 'With remote storage: the size up to which a partition also stays on this disk.',
  'remote.copy.lag.ms': 'With remote storage: the age that a file must have before it is copied there.',
  'remote.copy.lag.bytes':
    'With remote storage: the size of newer records that a file waits for before it is copied there.',
  'remote.log.copy.disable': 'true: no more files go to remote storage. Those that are there stay readable.',
  'remote.log.delete.on.disable': 'true: the remote files are deleted when remote storage is turned off.',
  'errors.deadletterqueue.group.enable': 'true: share groups may use this topic for their dead letters.',
  'internal.segment.bytes': 'Replaces segment.bytes and has no lower limit. It is meant for tests.',
};
