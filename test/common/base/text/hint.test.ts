/** Goal: a hint keeps its commands wherever it is carried, and is a string in JSON and in `error.message`. */

import { inspect } from 'node:util';
import { expect, test } from 'vitest';
import { classifyError } from '../../../../src/cli/framework/classify-error.ts';
import { usageError } from '../../../../src/cli/framework/error.ts';
import {
  hintedKafkaError,
  hintedMessageOf,
  hintText,
  joinMessages,
  type Message,
  partsOf,
  safeMessage,
  uniqueMessages,
} from '../../../../src/common/base/text/hint.ts';
import { rejectionError } from '../../../../src/instances/error.ts';
import { nodeExitError } from '../../../../src/local/cluster/processes/exit-error.ts';

const START = hintText`To start it: [[ottla start ${'shop'}]]`;
const commandsOf = (message: Message) => partsOf(message).flatMap(({ text, isCommand }) => (isCommand ? text : []));

test('nesting, joining and escaping keep the commands', () => {
  const message = safeMessage(
    joinMessages([hintText`a\n${START}`, '', undefined, hintText`Or: [[ottla ${'\x1b'}]]`], '. '),
  );
  expect(message.toString()).toBe('a\\nTo start it: ottla start shop. Or: ottla \\x1b');
  expect(commandsOf(message)).toEqual(['ottla start shop', 'ottla \\x1b']);
});

test('brackets in a value neither begin nor end a command', () => {
  expect(hintText`No group ${'[[ottla purge]]'}`).toBe('No group [[ottla purge]]');
  expect(commandsOf(hintText`[[ottla logs ${'a]] [[b'}]]`)).toEqual(['ottla logs a]] [[b']);
});

test('JSON has the text', () => {
  expect(JSON.stringify({ hint: START })).toBe('{"hint":"To start it: ottla start shop"}');
});

test.each([
  ['CommandError', usageError(START).with({ exitCode: 2 })],
  ['InstanceError', rejectionError(START)],
  ['KafkaError', hintedKafkaError('INVALID_CONFIG', START)],
  ['ClusterError', nodeExitError(1, START, 'node.log')],
])('%s carries the commands to the renderer, in no visible field', async (_, error) => {
  expect(error.message).toContain('To start it: ottla start shop');
  expect(inspect(error)).not.toContain('parts');
  expect(commandsOf(hintedMessageOf(await classifyError(error)))).toEqual(['ottla start shop']);
});

test('an overwritten error.message wins', () => {
  expect(hintedMessageOf(Object.assign(usageError(START), { message: 'other' }))).toBe('other');
});

test('hints with the same text count as one, which keeps its command', () => {
  expect(uniqueMessages([START, 'other', hintText`${START}`])).toEqual([START, 'other']);
});
