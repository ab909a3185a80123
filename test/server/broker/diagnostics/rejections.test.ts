/** Goal: every error code of every response is counted in fixed memory, and is a finding unless it is part of normal work. */
import { expect, test } from 'vitest';
import { describeRejection } from '../../../../src/admin/inspect/rejections/messages.ts';
import { unexpectedRejections } from '../../../../src/admin/inspect/rejections/unexpected.ts';
import { visitErrorCodes } from '../../../../src/common/protocol/error-code-visitor.ts';
import { ErrorCode, type ErrorName, errorInfo } from '../../../../src/common/protocol/error-codes.ts';
import type { Fields } from '../../../../src/common/protocol/schema.ts';
import { includesVersion } from '../../../../src/common/protocol/versions.ts';
import { Writer } from '../../../../src/common/protocol/writer.ts';
import { ClientProblems } from '../../../../src/server/broker/diagnostics/problem-tracker.ts';
import {
  type Rejection,
  RejectionCounter,
} from '../../../../src/server/broker/diagnostics/rejections/rejection-counter.ts';
import { ALL_HANDLERS } from '../../../../src/server/broker/handlers/all-handlers.ts';
import type { ConnectionInfo } from '../../../../src/server/broker/listeners/connection-info.ts';
import { inProcessConnection } from '../../../../src/server/broker/peers/broker-channel.ts';
import { ManualClock } from '../../../support/clock.ts';

const terminal = { command: 'ottla', bootstrapServers: 'localhost:1' };
const ORDERS = { topic: 'orders', partition: 0, group: null, transactionalId: null };

function ledger() {
  const clock = new ManualClock();
  const counter = new RejectionCounter(clock);
  let connectionCount = 0;
  const connect = (): ConnectionInfo => inProcessConnection(`connection-${connectionCount++}`, clock, 'PLAINTEXT');
  const first = connect();
  const reject = (api: string, error: ErrorName, more: Partial<Rejection> = {}, connection = first): void => {
    const nothing = { group: null, transactionalId: null, instanceId: null, reason: null, circumstance: null };
    counter.add(
      { api, error, clientId: 'billing', topic: 'orders', partitions: [0], isDenial: false, ...nothing, ...more },
      connection,
    );
  };
  const succeed = (api: string, connection = first, partition = 0) =>
    counter.recordSuccess(api, 'billing', { ...ORDERS, partition }, connection);
  const open = () => unexpectedRejections(counter.all(), clock.nowMs());
  const repeat = (seconds: number, step: () => void): void => {
    for (let second = 0; second < seconds; second++) {
      clock.advance(1000);
      step();
    }
  };
  return { clock, counter, first, connect, reject, succeed, open, repeat };
}

/** A response for each field that is named like an error code, with an error only there. */
function withOneError(fields: Fields, version: number): Record<string, unknown>[] {
  return Object.entries(fields).flatMap(([name, field]): Record<string, unknown>[] => {
    if (!includesVersion(field.versions, version)) return [];
    if (/error/i.test(name) && field.kind.startsWith('int')) return [{ [name]: 87 }];
    const inner = withOneError((field.element ?? field).fields ?? {}, version);
    return inner.map((value) => ({ [name]: field.kind === 'array' ? [value] : value }));
  });
}

test('each error field of each response in each version is noticed and found', () => {
  for (const { name, response, versions } of ALL_HANDLERS) {
    for (let version = versions.min; version <= versions.max; version++) {
      for (const body of withOneError(response.fields, version)) {
        const writer = new Writer();
        response.encode(writer, version, body);
        const codes: number[] = [];
        visitErrorCodes(response, version, {}, body, { topicName: String, onErrorCode: (code) => codes.push(code) });
        expect([writer.hasErrors, codes.filter(Boolean)], `${name} ${version} ${JSON.stringify(body)}`).toEqual([
          true,
          [87],
        ]);
      }
    }
  }
});

test('each error code that lasts is a finding with the client, the thing, its name and its meaning', () => {
  const neverFound = (Object.keys(ErrorCode) as ErrorName[]).filter((error) => {
    if (error === 'NONE') return false;
    const { clock, reject, open, repeat } = ledger();
    repeat(340, () => reject('Fetch', error));
    const [found, ...others] = open();
    if (found === undefined) return true;
    const { sentence, evidence } = describeRejection(found, clock.nowMs(), terminal);
    expect(sentence).toContain(
      `Client "billing" at 127.0.0.1: Fetch for topic orders is rejected with ${error}. ${errorInfo(error).message}`,
    );
    expect([evidence[0], others]).toEqual([expect.stringMatching(/^340 times/), []]);
    clock.advance(301_000);
    expect(open()).toEqual([]);
    return false;
  });
  // The rules for logins report three of these, and the others say that nothing had to be done.
  expect(neverFound).toEqual([
    ...['UNSUPPORTED_SASL_MECHANISM', 'ILLEGAL_SASL_STATE', 'TOPIC_ALREADY_EXISTS', 'OPERATION_NOT_ATTEMPTED'],
    ...['SASL_AUTHENTICATION_FAILED', 'ELECTION_NOT_NEEDED', 'NO_REASSIGNMENT_IN_PROGRESS'],
  ]);
});

test('a passing error is normal between successes, but not while only another partition succeeds', () => {
  const { first, clock, reject, succeed, open, repeat } = ledger();
  const rejectAndSucceed = (partition: number) => () => {
    succeed('Produce', first, partition);
    reject('Produce', 'NOT_LEADER_OR_FOLLOWER');
  };
  repeat(100, rejectAndSucceed(0));
  repeat(20, rejectAndSucceed(1));
  expect(open()).toEqual([]);
  repeat(20, rejectAndSucceed(1));
  expect(open()).toMatchObject([{ category: 'lasts' }]);
  // The client has found the leader on another broker.
  clock.advance(11_000);
  expect(open()).toEqual([]);
});

const MOVE_ERRORS = [
  ['Produce', 'NOT_LEADER_OR_FOLLOWER'],
  ['Fetch', 'FENCED_LEADER_EPOCH'],
  ['ListOffsets', 'OFFSET_NOT_AVAILABLE'],
  ['OffsetCommit', 'NOT_COORDINATOR'],
] as const;

test.each(MOVE_ERRORS)('%s with %s does not add up over separate incidents', (api, error) => {
  const { clock, reject, open } = ledger();
  // The retries succeed on another broker.
  for (const pauseMs of [0, 45_000, 22_000, 15_000, 15_000]) {
    clock.advance(pauseMs);
    for (let inFlight = 0; inFlight < 5; inFlight++) reject(api, error);
    expect(open()).toEqual([]);
  }
});

test.each(MOVE_ERRORS)('%s with %s is expected while leaders keep moving', (api, error) => {
  const { counter, reject, open, repeat } = ledger();
  for (let move = 0; move < 10; move++) {
    counter.leaderChanged();
    repeat(5, () => reject(api, error));
  }
  expect(open()).toEqual([]);
  repeat(30, () => reject(api, error));
  expect(open()).toMatchObject([{ category: 'lasts' }]);
});

test('a client that backs off exponentially at the wrong broker is a finding', () => {
  const { clock, reject, open } = ledger();
  for (const backoffMs of [0, 300, 600, 1200, 2400, 4800, 9600, 19_200, 30_000]) {
    clock.advance(backoffMs);
    reject('EndTxn', 'NOT_COORDINATOR');
  }
  expect(open()).toMatchObject([{ category: 'lasts' }]);
});

test('a rejection ends with the success of its client or of a successor, and a lost record stays', () => {
  const { clock, first, connect, reject, succeed, open } = ledger();
  const namesake = connect();
  clock.advance(1000);
  reject('OffsetCommit', 'OFFSET_METADATA_TOO_LARGE');
  reject('Produce', 'MESSAGE_TOO_LARGE');
  succeed('Produce');
  first.closedMs = clock.nowMs();
  succeed('OffsetCommit', namesake);
  expect(open().map(({ api }) => api)).toEqual(['OffsetCommit', 'Produce']);
  succeed('OffsetCommit', connect());
  expect(open().map(({ api }) => api)).toEqual(['Produce']);
});

test("a person's wrong command is normal, and that of a program is not", () => {
  const { clock, connect, reject, open } = ledger();
  const command = connect();
  reject('CreateTopics', 'INVALID_REPLICATION_FACTOR', { clientId: 'adminclient-1' }, command);
  reject('CreateTopics', 'INVALID_REPLICATION_FACTOR', { clientId: 'dead-admin' }, command);
  command.closedMs = clock.nowMs();
  reject('CreateTopics', 'INVALID_REPLICATION_FACTOR', { clientId: 'adminclient-2' });
  reject('CreateTopics', 'INVALID_CONFIG', { circumstance: 'dry-run' });
  clock.advance(6000);
  expect(open()).toMatchObject(
    ['dead-admin', 'adminclient-2'].map((clientId) => ({ clientId, category: 'failed-change' })),
  );
});

test('one fenced producer is a restart on any number of brokers, and a second one is a finding', () => {
  const [left, right] = [ledger(), ledger()];
  const open = () => unexpectedRejections([...left.counter.all(), ...right.counter.all()], left.clock.nowMs());
  for (const { reject } of [left, right]) reject('Produce', 'INVALID_PRODUCER_EPOCH', { transactionalId: 'tx' });
  left.reject('EndTxn', 'PRODUCER_FENCED', { transactionalId: 'tx', topic: null });
  expect(open()).toEqual([]);
  right.reject('EndTxn', 'PRODUCER_FENCED', { transactionalId: 'tx', topic: null, clientId: 'other' }, right.connect());
  expect(open()).toMatchObject([{ category: 'repeated-fencing', count: 4 }]);
});

test('rejections that find no room are counted, and normal work takes no room from findings', () => {
  const { clock, counter, reject, open } = ledger();
  for (let n = 0; n < 3000; n++) reject('JoinGroup', 'MEMBER_ID_REQUIRED', { group: `group-${n}` });
  for (let n = 0; n < 3000; n++) reject('Produce', 'INVALID_RECORD', { clientId: `${n}${'x'.repeat(1000)}` });
  expect(counter.all()).toHaveLength(2002);
  expect(open().reduce((sum, { count }) => sum + count, 0)).toBe(3000);
  const overflow = open().flatMap((it) => (it.host === '' ? describeRejection(it, clock.nowMs(), terminal) : []));
  expect(overflow).toMatchObject([
    {
      sentence: expect.stringMatching(/for more clients or topics/),
      evidence: [expect.stringMatching(/^2,?000 times/)],
    },
  ]);
});

test('problems of clients that find no room are counted', () => {
  const { clock, first } = ledger();
  const problems = new ClientProblems(clock);
  for (let n = 0; n < 250; n++)
    problems.report({ kind: 'tls-client', client: first, clientId: `client-${n}`, describe: () => 'uses TLS' });
  expect(problems.all().reduce((sum, { count }) => sum + count, 0)).toBe(250);
});

test.each([2, 3, 4, 8, 10, 16])('a late success is seen when a client takes %i topics in turns', (topicCount) => {
  const { counter, reject } = ledger();
  reject('Produce', 'NOT_ENOUGH_REPLICAS');
  const searched = Array.from({ length: 2000 }, (_, i) => i).filter(() => counter.awaitsSuccess('Produce', 'billing'));
  expect(new Set(searched.filter((i) => i >= 100).map((i) => i % topicCount)).size).toBe(topicCount);
  expect(searched.length).toBeLessThan(100);
});
