/** The three fronts of the calls, each as a function of an operation's name and its fields, for scenarios.json. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as v from 'valibot';
import { expect } from 'vitest';
import { waitUntilTopicsKnown } from '../../../src/client/admin/topics/known-topics.ts';
import type { Broker, Fault, RunningCluster } from '../../../src/index.ts';
import type { TestApiCall } from '../../../src/services/test-api/call.ts';
import { CALLS, type CallName } from '../../../src/services/test-api/calls.ts';
import { ottla } from '../../support/ottla.ts';
import { clientOf } from '../../support/secured-http.ts';
import { call } from './harness.ts';

/** The fields of a scenario are JSON of any shape. */
export type Fields = ReturnType<typeof JSON.parse>;
export type Front = (name: string, input: Fields) => Promise<Fields>;
export type Steered = Broker | RunningCluster;

function known<T>(table: Record<string, T>, name: string): T {
  const found = table[name];
  if (found === undefined) throw new Error(`this front has no call ${name}`);
  return found;
}

export function library(steered: Steered): Front {
  const cluster = steered as RunningCluster;
  const handles = new Map<number, Fault>();
  const bytes = (base64: string | undefined, text: unknown) =>
    base64 === undefined ? text : Buffer.from(base64, 'base64');
  const toWrite = ({ key, keyBytes, value, valueBytes, ...rest }: Fields) => ({
    ...rest,
    key: bytes(keyBytes, key),
    value: bytes(valueBytes, value),
  });
  const calls: Record<string, (input: Fields) => unknown> = {
    createTopic: steered.createTopic,
    produce: ({ topic, records }) =>
      steered.produce(
        topic,
        records.map((it: Fields) => (typeof it === 'string' ? it : toWrite(it))),
      ),
    async records({ topic, count, ...options }) {
      const found = await (count === undefined
        ? steered.records(topic)
        : steered.waitForRecords(topic, count, options));
      const base64 = (stored: Buffer | null) => stored?.toString('base64') ?? null;
      return {
        records: found.map((it) => ({ ...it, keyBytes: base64(it.keyBytes), valueBytes: base64(it.valueBytes) })),
      };
    },
    waitForGroup: ({ group, ...expected }) => steered.waitForGroup(group, expected),
    clear: steered.clear,
    seed: steered.seed,
    remember: async (options) => ({ state: await steered.remember(options) }),
    restore: ({ state, ...options }) => steered.restore(state, options),
    async fault(rule) {
      const handle = await steered.fault(rule);
      handles.set(handle.id, handle);
      return handle;
    },
    faults: async () => ({ faults: await steered.faults() }),
    waitForHits: ({ id, hits, ...options }) => known(Object.fromEntries(handles), id).waitForHits(hits, options),
    removeFault: ({ id }) => known(Object.fromEntries(handles), id).remove(),
    requests: async (filter) => ({ requests: await steered.requests(filter) }),
    rebalance: ({ group }) => steered.rebalance(group),
    expireMember: ({ group, ...choice }) => steered.expireMember(group, choice),
    expireLocks: ({ group }) => steered.expireLocks(group),
    compact: ({ topic, ...options }) => steered.compact(topic, options),
    applyRetention: ({ topic, ...options }) => steered.applyRetention(topic, options),
    expireTransaction: ({ transactionalId }) => steered.expireTransaction(transactionalId),
    moveLeader: ({ topic, partition, node }) => steered.moveLeader(topic, partition, node),
    moveCoordinator: ({ group, node }) => steered.moveCoordinator(group, node),
    moveTransactionCoordinator: ({ transactionalId, node }) =>
      steered.moveTransactionCoordinator(transactionalId, node),
    nodes: () => ({ nodes: cluster.nodes }),
    kill: ({ node }) => cluster.kill(node),
    start: ({ node }) => cluster.start(node),
  };
  return async (name, input) => known(calls, name)(input);
}

/** It knows only what openapi.json says, as a generated client would. */
export function http({ url }: Steered): Front {
  return async (name, input) => {
    const { paths } = (await call(url, 'GET /openapi.json')).json;
    const operations = Object.entries<Fields>(paths).flatMap(([path, methods]) =>
      Object.entries<Fields>(methods).map(([method, operation]) => [
        operation.operationId,
        { path, method, ...operation },
      ]),
    );
    const { path, method, parameters, requestBody } = known<Fields>(Object.fromEntries(operations), name);
    const body = { ...input };
    const query = new URLSearchParams();
    let route = `${method.toUpperCase()} ${path.replace('/ottla/v1', '')}`;
    for (const parameter of parameters.filter((it: Fields) => it.name in body)) {
      if (parameter.in === 'query') query.set(parameter.name, body[parameter.name]);
      else route = route.replace(`{${parameter.name}}`, encodeURIComponent(body[parameter.name]));
      delete body[parameter.name];
    }
    if (requestBody === undefined) expect(body).toEqual({});
    const { status, json } = await call(url, `${route}?${query}`, requestBody && body);
    if (status !== 200) throw Object.assign(new Error(json.message), { errorName: json.errorName });
    // The answer has all members of its schema, and no others.
    expect(v.parse((CALLS[name as CallName] as TestApiCall).output, json)).toEqual(json);
    return json;
  };
}

/** `clientId` becomes `--client-id`, and `timeoutMs: 5` becomes `--timeout 5ms`. */
function optionsOf(fields: Fields): string[] {
  return Object.entries(fields).flatMap(([name, value]) => {
    const option = `--${name.replace(/Ms$/, '').replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
    return value === true ? [option] : [option, `${value}${name.endsWith('Ms') ? 'ms' : ''}`];
  });
}

/** A record as a line for `ottla produce --input json`. */
function lineOf(record: Fields): string {
  const { keyBytes, valueBytes, headers = {}, ...rest } = typeof record === 'string' ? { value: record } : record;
  return JSON.stringify({
    ...rest,
    ...(keyBytes !== undefined && { key: keyBytes, keyEncoding: 'base64' }),
    ...(valueBytes !== undefined && { value: valueBytes, valueEncoding: 'base64' }),
    headers: Object.entries(headers).map(([key, value]) => ({ key, value })),
  });
}

/** Its errors have no `errorName`, because a command has only a text and an exit code. */
export function commandLine(steered: Steered, directory: string): Front {
  const env = { OTTLA_BOOTSTRAP_SERVERS: steered.bootstrapServers };
  const outputOf = async (words: unknown[], stdin = ''): Promise<string> => {
    const { code, stdout, stderr } = await ottla(words.map(String), { env, stdin, cwd: process.cwd() });
    if (code !== 0) throw new Error(stderr);
    return stdout;
  };
  const json = async (words: unknown[], fields: Fields = {}) =>
    JSON.parse(await outputOf([...words, ...optionsOf(fields), '--output', 'json']));
  const { dataDir } = steered;
  const calls: Record<string, (input: Fields) => unknown> = {
    async createTopic({ name, partitions, configs = {} }) {
      const settings = Object.entries(configs).flatMap((pair) => ['--config', pair.join('=')]);
      await outputOf(['topics', '--create', '--topic', name, '--partitions', partitions, ...settings]);
      // Kafka's own tool does not wait for the brokers.
      const client = await clientOf(steered.bootstrapServers, {});
      await waitUntilTopicsKnown(client, [name]).finally(() => client.close());
    },
    produce: ({ topic, records }) => outputOf(['produce', topic, '--input', 'json'], records.map(lineOf).join('\n')),
    records: (fields) => json(['wait'], { count: 0, ...fields }),
    waitForGroup: (fields) => json(['wait'], fields),
    clear: (fields) => json(['clear'], fields),
    seed(seed) {
      writeFileSync(join(directory, 'seed.json'), JSON.stringify(seed));
      return json(['seed', join(directory, 'seed.json')]);
    },
    // A script has no commands for these two.
    remember: (fields) => http(steered)('remember', fields),
    restore: (fields) => http(steered)('restore', fields),
    fault: (rule) => json(['fault', 'add'], rule),
    faults: () => json(['fault', 'list']),
    waitForHits: ({ id, ...fields }) => json(['wait', '--fault', id], fields),
    removeFault: ({ id }) => json(['fault', 'remove', id]),
    requests: (filter) => json(['requests'], filter),
    rebalance: ({ group }) => json(['force', 'rebalance', group]),
    expireMember: ({ group, ...choice }) => json(['force', 'expire-member', group], choice),
    expireLocks: ({ group }) => json(['force', 'expire-locks', group]),
    compact: ({ topic, ...fields }) => json(['force', 'compact', topic], fields),
    applyRetention: ({ topic, ...fields }) => json(['force', 'retention', topic], fields),
    expireTransaction: ({ transactionalId }) => json(['force', 'expire-transaction', transactionalId]),
    moveLeader: ({ topic, partition, node }) => json(['force', 'move-leader', topic, partition, node]),
    moveCoordinator: ({ group, node }) => json(['force', 'move-coordinator', group, node]),
    moveTransactionCoordinator: ({ transactionalId, node }) =>
      json(['force', 'move-transaction-coordinator', transactionalId, node]),
    nodes: () => json(['cluster', 'status'], { dataDir }),
    kill: ({ node }) => json(['cluster', 'kill', node], { dataDir }),
    start: ({ node }) => json(['cluster', 'start', node], { dataDir }),
  };
  return async (name, input) => known(calls, name)(input);
}
