import type { LogConfig } from '../../common/configs/topic-configs.ts';
import type { ValidationRules } from '../../common/records/batch-validator.ts';
import type { CodecName } from '../../common/records/compression.ts';

function targetCodec(compressionType: LogConfig['compressionType']): CodecName | undefined {
  if (compressionType === 'producer') return undefined;
  return compressionType === 'uncompressed' ? 'none' : compressionType;
}

function targetLevel(config: LogConfig): number | undefined {
  switch (config.compressionType) {
    case 'gzip':
      return config.compressionGzipLevel;
    case 'lz4':
      return config.compressionLz4Level;
    case 'zstd':
      return config.compressionZstdLevel;
    default:
      return undefined;
  }
}

/** Returns the rules for new batches from a topic's configuration. */
export function validationRules(config: LogConfig, topicPartition: string, isFromClient: boolean): ValidationRules {
  return {
    topicPartition,
    isFromClient,
    isCompacted: config.cleanupPolicy.includes('compact'),
    timestampType: config.messageTimestampType,
    timestampBeforeMaxMs: config.messageTimestampBeforeMaxMs,
    timestampAfterMaxMs: config.messageTimestampAfterMaxMs,
    targetCodec: targetCodec(config.compressionType),
    targetLevel: targetLevel(config),
    maxDecompressedRecordBytes: config.maxDecompressedMessageBytes,
    maxMessageBytes: config.maxMessageBytes,
  };
}
