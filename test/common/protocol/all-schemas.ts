import * as consumerProtocol from '../../../src/common/protocol/consumer-protocol.ts';
import * as control from '../../../src/common/protocol/control-records.ts';
import { apis } from '../../../src/common/protocol/messages/all.ts';
import { MessageSchema } from '../../../src/common/protocol/schema.ts';
import * as consumer from '../../../src/server/group-coordinator/records/consumer.ts';
import * as classic from '../../../src/server/group-coordinator/records/offset-and-classic.ts';
import * as share from '../../../src/server/group-coordinator/records/share.ts';
import * as streams from '../../../src/server/group-coordinator/records/streams.ts';
import * as metadata from '../../../src/server/metadata/record-schemas.ts';
import * as shareState from '../../../src/server/share/state/record-schemas.ts';
import * as transactions from '../../../src/server/transaction-coordinator/record-schemas.ts';

function schemasOf(...modules: object[]): MessageSchema[] {
  return modules
    .flatMap((module): unknown[] => Object.values(module))
    .filter((value): value is MessageSchema => value instanceof MessageSchema);
}

/** The schemas of the records in `__consumer_offsets`. */
export const groupRecordSchemas = schemasOf(classic, consumer, share, streams);

/** The schemas of requests and responses. */
export const messageSchemas: MessageSchema[] = [...apis.values()].flatMap((api) => [api.request, api.response]);

/** The schemas of records in logs, and of data inside other messages. */
export const dataSchemas = [
  ...groupRecordSchemas,
  ...schemasOf(shareState, metadata, transactions, consumerProtocol, control),
];

export const allSchemas: readonly MessageSchema[] = [...messageSchemas, ...dataSchemas];

/** Returns Kafka's name of a schema, which ends with Request or Response for messages. */
export function kafkaName(schema: MessageSchema): string {
  if (schema.type === 'data') return schema.name;
  return schema.name + (schema.type === 'request' ? 'Request' : 'Response');
}

/** Yields every version of a schema, with a name for test reports. */
export function* versionsOf(schema: MessageSchema): Generator<{ version: number; name: string }> {
  for (let version = schema.versions.min; version <= schema.versions.max; version++) {
    yield { version, name: `${kafkaName(schema)} v${version}` };
  }
}
