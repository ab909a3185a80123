/** Goal: a tagged field is printed unless it has its default, as by the JSON converters of Kafka 4.4. */
import { expect, test } from 'vitest';
import { schemaJson } from '../../../../src/cli/kafka/formatters/schema-json.ts';
import { Reader } from '../../../../src/common/protocol/reader.ts';
import { consumerGroupMemberMetadataValue } from '../../../../src/server/group-coordinator/records/consumer.ts';
import { streamsGroupMetadataValue } from '../../../../src/server/group-coordinator/records/streams.ts';

const RECORDS = {
  classicMemberMetadata: { schema: consumerGroupMemberMetadataValue, untagged: '000001010101ffffffff00' },
  lastAssignmentConfigs: { schema: streamsGroupMetadataValue, untagged: '000000020000000000000000' },
};
const CLASSIC = { sessionTimeoutMs: 45_000, supportedProtocols: [{ name: 'range', metadata: 'AQ==' }] };

test.each([
  ['classicMemberMetadata', '00', undefined],
  ['classicMemberMetadata', '01000100', null],
  ['classicMemberMetadata', '010010010000afc8020672616e676502010000', CLASSIC],
  ['lastAssignmentConfigs', '00', undefined],
  ['lastAssignmentConfigs', '01010100', null],
  ['lastAssignmentConfigs', '01010602026b027600', [{ key: 'k', value: 'v' }]],
] as const)('%s with the tags %s is printed as %j', (field, tags, printed) => {
  const { schema, untagged } = RECORDS[field];
  const value = schema.decode(new Reader(Buffer.from(untagged + tags, 'hex')), 0);
  expect(JSON.parse(schemaJson(schema, 0, value))[field]).toEqual(printed);
});
