/** The formatters of internal topics before Kafka 4. They print `key::value`, with the text of Kafka 2.8's Scala classes. */

import { inHashMapOrder, inHashOrder, topicPartitionHash } from '../../../common/base/java/hash.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import type { Reader } from '../../../common/protocol/reader.ts';
import {
  groupMetadataKey,
  groupMetadataValue,
  offsetCommitKey,
  offsetCommitValue,
} from '../../../server/group-coordinator/records/offset-and-classic.ts';
import {
  TRANSACTION_STATES,
  transactionLogKey,
  transactionLogValue,
} from '../../../server/transaction-coordinator/record-schemas.ts';
import { BigIntReader } from './bigint-reader.ts';
import type { MessageFormatter } from './formatter.ts';

function scalaObject(name: string, fields: Readonly<Record<string, string | number>>, end = ''): string {
  return `${name}(${Object.entries(fields)
    .map((field) => field.join('='))
    .join(', ')}${end})`;
}

const scalaOption = (value: string | number | null): string => (value === null ? 'None' : `Some(${value})`);

function offsetKeyText(reader: Reader): string {
  const { group, topic, partition } = offsetCommitKey.decode(reader, 0);
  return `[${group},${topic},${partition}]`;
}

function offsetText(reader: Reader): string {
  const { offset, leaderEpoch, metadata, commitTimestamp, expireTimestamp } = offsetCommitValue.decode(
    reader,
    reader.int16(),
  );
  return scalaObject('OffsetAndMetadata', {
    offset,
    leaderEpoch: leaderEpoch < 0 ? 'Optional.empty' : `Optional[${leaderEpoch}]`,
    metadata,
    commitTimestamp,
    expireTimestamp: scalaOption(expireTimestamp < 0 ? null : expireTimestamp),
  });
}

function groupText(reader: Reader, groupId: string): string {
  const { generation, protocolType, protocol, members } = groupMetadataValue.decode(reader, reader.int16());
  const entries = inHashMapOrder(members, ({ memberId }) => memberId).map((member) => {
    const fields = {
      memberId: member.memberId,
      groupInstanceId: scalaOption(member.groupInstanceId),
      clientId: member.clientId,
      clientHost: member.clientHost,
      sessionTimeoutMs: member.sessionTimeout,
      rebalanceTimeoutMs: member.rebalanceTimeout,
      supportedProtocols: `List(${protocol})`,
    };
    return `${member.memberId} -> ${scalaObject('MemberMetadata', fields, ', ')}`;
  });
  return scalaObject('GroupMetadata', {
    groupId,
    generation,
    protocolType: scalaOption(protocolType || null),
    currentState: members.length === 0 ? 'Empty' : 'Stable',
    members: `HashMap(${entries.join(', ')})`,
  });
}

function transactionText(reader: Reader, transactionalId: string): string {
  const value = transactionLogValue.decode(reader, reader.int16());
  const partitions = inHashOrder(
    (value.transactionPartitions ?? []).flatMap(({ topic, partitionIds }) =>
      partitionIds.map((partition) => ({ topic, partition })),
    ),
    ({ topic, partition }) => topicPartitionHash(topic, partition),
  );
  return scalaObject('TransactionMetadata', {
    transactionalId,
    producerId: value.producerId,
    producerEpoch: value.producerEpoch,
    txnTimeoutMs: value.transactionTimeoutMs,
    state: TRANSACTION_STATES[value.transactionStatus] ?? value.transactionStatus,
    pendingState: 'None',
    topicPartitions: `HashSet(${partitions.map(nameOfPartition).join(', ')})`,
    txnStartTimestamp: value.transactionStartTimestampMs,
    txnLastUpdateTimestamp: value.transactionLastUpdateTimestampMs,
  });
}

function formatter(
  types: readonly number[],
  keyText: (reader: Reader) => string,
  valueText: (reader: Reader, key: string) => string,
): MessageFormatter {
  return {
    writeTo(record, _origin, output) {
      const key = record.key();
      if (key === null || key.length < 2 || !types.includes(key.readInt16BE(0))) return;
      const name = keyText(new BigIntReader(key, 2));
      const value = record.value();
      output.writeText(`${name}::${value === null ? 'NULL' : valueText(new BigIntReader(value), name)}\n`);
    },
  };
}

export const OLD_FORMATTERS = {
  offsets: formatter([0, 1], offsetKeyText, offsetText),
  groups: formatter([2], (reader) => groupMetadataKey.decode(reader, 0).group, groupText),
  transactions: formatter([0], (reader) => transactionLogKey.decode(reader, 0).transactionalId, transactionText),
};
