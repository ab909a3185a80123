/** Goal: a person who changes a schema reads sentences, not the texts that the registry makes for programs. */
import { expect, test } from 'vitest';
import { incompatibilityReasons } from '../../../src/services/web-ui/app/screens/schemas/schema-text.ts';
import { ask, registryAt } from '../../schema-registry/harness.ts';
import { brokers } from '../../server/broker/harness.ts';

const { start } = brokers();

const PROTOBUF = 'syntax = "proto3"; message Order { FIELD }';

test.each([
  ['AVRO', '"string"', '"long"', /^The type .* does not match with the old schema$/],
  ['JSON', '{"type":"string"}', '{"type":"number"}', /^A type at path .* the old schema$/],
  [
    'PROTOBUF',
    PROTOBUF.replace('FIELD', 'string id = 1;'),
    PROTOBUF.replace('FIELD', 'int64 id = 1;'),
    /^The \w.*[\w']$/,
  ],
])('the reasons for %s are the same in a check and in a registration', async (schemaType, before, after, sentence) => {
  const registry = registryAt((await start()).bootstrapServers);
  await ask(registry, 'POST /subjects/s/versions', { schemaType, schema: before });
  const checked = await ask(registry, 'POST /compatibility/subjects/s/versions?verbose=true', {
    schemaType,
    schema: after,
  });
  const registered = await ask(registry, 'POST /subjects/s/versions', { schemaType, schema: after });
  registry.close();
  const { messages } = checked.body as { messages: string[] };
  const reasons = incompatibilityReasons(messages.join(', '));
  expect(reasons).toEqual([expect.stringMatching(sentence)]);
  expect(incompatibilityReasons((registered.body as { message: string }).message)).toEqual(reasons);
});

test('other texts stay as they are, without details for programs', () => {
  expect(incompatibilityReasons('Empty schema')).toEqual(['Empty schema']);
  const text =
    'Schema is incompatible, details: [Incompatible because of different schema type, {validateFields: false}]';
  expect(incompatibilityReasons(text)).toEqual(['Incompatible because of different schema type']);
});
