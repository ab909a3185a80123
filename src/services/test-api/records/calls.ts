import * as v from 'valibot';
import { jsonMembers } from '../../../common/base/text/json-members.ts';
import { defineCall } from '../call.ts';
import { arrayField, integerField, nameField, timeoutMs } from '../fields.ts';
import { producerRecord, recordToWrite } from './fields.ts';
import { allowStringRecords, parseRecordsLossless, storedRecord, streamedRecordList } from './json.ts';
import { RECORD_OVERHEAD_BYTES, sizeLimit } from './list-limit.ts';
import { produce } from './produce.ts';
import { readRecordChunks } from './read.ts';

const topic = nameField('The name of the topic.');
const READ_FIELDS = {
  topic,
  count: v.optional(integerField('The number of records to wait for.')),
  timeoutMs,
  limit: v.optional(integerField('Returns at most this many records, the first ones. The default is all.')),
  maxBytes: v.optional(
    integerField(
      `Fails when the total size of the records is larger: their uncompressed bytes, plus ${RECORD_OVERHEAD_BYTES} for each.`,
      0,
      Number.MAX_SAFE_INTEGER,
    ),
  ),
};

export const RECORD_CALLS = {
  produce: defineCall({
    summary: 'Writes records, and responds when they are in the topic.',
    method: 'POST',
    path: '/topics/:topic/records',
    isDisruptive: false,
    fields: { topic, records: arrayField('The records, in their order.', recordToWrite) },
    output: v.object({ count: integerField('The number of written records.') }),
    parseRawFields: (body) =>
      Object.fromEntries(
        [...jsonMembers(body)].flatMap((member) =>
          member.name === 'records' ? [['records', parseRecordsLossless(member.text)]] : [],
        ),
      ),
    bodySchema: allowStringRecords,
    async run(session, input) {
      await produce(session, input.topic, input.records.map(producerRecord));
      return { count: input.records.length };
    },
  }),

  records: defineCall<typeof READ_FIELDS, unknown>({
    summary:
      'Returns the committed records of a topic, sorted by timestamp. With count, it waits for at least that many.',
    method: 'GET',
    path: '/topics/:topic/records',
    isDisruptive: false,
    fields: READ_FIELDS,
    output: v.object({ records: v.array(storedRecord) }),
    run: (session, { maxBytes, ...request }) =>
      streamedRecordList(
        readRecordChunks(session, { ...request, listLimit: maxBytes === undefined ? undefined : sizeLimit(maxBytes) }),
      ),
  }),
};
