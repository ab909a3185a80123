import * as v from 'valibot';
import { jsonMembers } from '../../base/text/json-members.ts';
import { defineCall } from '../call.ts';
import { listOf, name, timeoutMs, wholeNumber } from '../fields.ts';
import { producerRecord, recordToWrite } from './fields.ts';
import { exactRecords, storedRecord, storedRecordJson } from './json.ts';
import { produce } from './produce.ts';
import { readRecords, waitForRecords } from './read.ts';

const topic = name('The name of the topic.');

export const RECORD_CALLS = {
  produce: defineCall({
    summary: 'Writes records, and answers when they are in the topic.',
    method: 'POST',
    path: '/topics/:topic/records',
    disturbs: false,
    fields: { topic, records: listOf('The records, in their order.', recordToWrite) },
    output: v.object({ count: wholeNumber('The number of written records.') }),
    exactFields: (body) =>
      Object.fromEntries(
        [...jsonMembers(body)].flatMap((member) =>
          member.name === 'records' ? [['records', exactRecords(member.text)]] : [],
        ),
      ),
    async run(session, input) {
      await produce(session, input.topic, input.records.map(producerRecord));
      return { count: input.records.length };
    },
  }),

  records: defineCall({
    summary:
      'Returns the committed records of a topic by time. With count, it waits until there are at least that many.',
    method: 'GET',
    path: '/topics/:topic/records',
    disturbs: false,
    fields: { topic, count: v.optional(wholeNumber('The number of records to wait for.')), timeoutMs },
    output: v.object({ records: v.array(storedRecord) }),
    async run(session, input) {
      const records = await (input.count === undefined
        ? readRecords(session, input.topic)
        : waitForRecords(session, input.topic, input.count, input.timeoutMs));
      return { records: records.map(storedRecordJson) };
    },
  }),
};
