/** The interfaces to the operations. Each makes a change in its own way, and returns the result that it reports for each item. */

import { readInitialMetadata } from '../../../src/admin/inspect/unresponsive-brokers.ts';
import { planAlteration } from '../../../src/admin/operations/alter-topics.ts';
import { planTopicCreation } from '../../../src/admin/operations/create-topics.ts';
import { planGroupDeletion } from '../../../src/admin/operations/delete-groups.ts';
import { planTopicDeletion } from '../../../src/admin/operations/delete-topics.ts';
import { planTopicPurge } from '../../../src/admin/operations/empty-topics.ts';
import type { AdminContext, ItemReport } from '../../../src/admin/operations/outcome.ts';
import { applyReset } from '../../../src/admin/operations/reset-group.ts';
import { planReset, type ResetSpec, readGroup } from '../../../src/admin/operations/reset-plan.ts';
import { KafkaClient } from '../../../src/client/index.ts';
import { systemClock } from '../../../src/common/base/clock.ts';
import { KafkaError } from '../../../src/common/base/kafka-error.ts';
import { runCall } from '../../../src/services/test-api/calls.ts';
import { TestApiSession } from '../../../src/services/test-api/session.ts';
import { ottla } from '../../support/ottla.ts';
import { type Alter, type Change, isOfGroups, type Position, type Reset } from './cases.ts';
import type { Move } from './model.ts';
import type { Outcome, Result } from './oracle.ts';

type Settings = Readonly<Record<string, string>>;

export interface Cluster {
  readonly address: string;
  readonly settings: Settings;
  /** Starts a web UI with these settings, and returns its URL. */
  serveWebUi(): Promise<string>;
}

export interface Connection {
  run(change: Change, names: readonly string[]): Promise<Result[]>;
  /** The offsets that a reset would set, or undefined when it is rejected. */
  preview?(reset: Reset, group: string): Promise<Move[] | undefined>;
}

export interface Interface {
  readonly name: string;
  readonly maxItems: number;
  supports(change: Change): boolean;
  /** The {@link Result.errorKind} that it must report for a Kafka error. */
  errorKindOf(errorName: string): string;
  connect(cluster: Cluster): Connection | Promise<Connection>;
}

/** Fault rules do not apply to ottla's own client ids. */
export const CLIENT_ID = 'under-test';

type Entry = { outcome: Outcome; error?: string; code?: string };

const resultOf = ({ outcome, error = '', code }: Entry): Result => ({ outcome, message: error, errorKind: code });

function optionWords(options: Readonly<Record<string, string | number | boolean | undefined>>): string[] {
  return Object.entries(options).flatMap(([flag, value]) =>
    value === undefined || value === false ? [] : value === true ? [flag] : [flag, String(value)],
  );
}

function resetWords({ position, topic, partition }: Reset): string[] {
  const where = optionWords({ '-t': topic, '-p': partition });
  if (position.kind === 'shift') return ['--shift-by', String(position.by), ...where];
  const { kind } = position;
  return [
    '--to',
    String(kind === 'offset' ? position.offset : kind === 'time' ? position.timestampMs : kind),
    ...where,
  ];
}

function subcommandWords(change: Change): string[] {
  if (change.operation === 'reset') return ['reset', '-y', ...resetWords(change)];
  if (change.operation === 'empty') return ['empty'];
  if (change.operation !== 'create' && change.operation !== 'alter')
    return ['delete', ...optionWords({ '--if-exists': change.ifExists })];
  const configs = Object.entries(change.configs ?? {}).map((pair) => pair.join('='));
  const words = [...optionWords({ '-p': change.partitions, '-r': change.replicas }), ...configs];
  if (change.operation === 'create')
    return ['create', ...words, ...optionWords({ '--if-not-exists': change.ifNotExists })];
  if (change.addedPartitions !== undefined) return ['add-partitions', '--num', String(change.addedPartitions)];
  return ['alter', ...words, ...optionWords({ '--delete-config': change.deletedConfig })];
}

const cli: Interface = {
  name: 'CLI',
  maxItems: 3,
  supports: () => true,
  errorKindOf: (errorName) => errorName,
  connect({ address, settings }) {
    const given = Object.entries(settings).flatMap((pair) => ['-X', pair.join('=')]);
    const runJson = async (words: readonly string[]) => {
      const { code, stdout } = await ottla(words, { address, args: [...given, '--output', 'json'] });
      return { code, json: JSON.parse(stdout) };
    };
    return {
      async run(change, names) {
        const { code, json } = await runJson([
          isOfGroups(change) ? 'groups' : 'topics',
          ...subcommandWords(change),
          ...names,
        ]);
        const results = (Array.isArray(json) ? json : names.map(() => json)).map(resultOf);
        if ((code === 0) !== results.every(({ outcome }) => outcome === 'done'))
          throw new Error(`exit code ${code} for ${JSON.stringify(json)}`);
        return results;
      },
      async preview(reset, group) {
        const { json } = await runJson(['groups', 'reset', group, '--dry-run', ...resetWords(reset)]);
        return json.partitions?.map((move: Record<string, number>) =>
          ['partition', 'oldOffset', 'newOffset'].map((field) => move[field]),
        );
      },
    };
  },
};

const resetBody = ({ position, topic, partition }: Reset) => ({ to: position, topic, partition });

function requestOf(change: Change, name: string): [method: string, path: string, body?: object] {
  switch (change.operation) {
    case 'create': {
      const { partitions: partitionCount, replicas: replicationFactor, configs } = change;
      return ['POST', 'topics', { name, partitionCount, replicationFactor, configs }];
    }
    case 'alter':
      if (change.partitions !== undefined) return ['POST', `topics/${name}/partitions`, { count: change.partitions }];
      return ['PUT', `topics/${name}/configs`, change.configs ?? { [change.deletedConfig ?? '']: null }];
    case 'empty':
      return ['POST', `topics/${name}/empty`];
    case 'reset':
      return ['POST', `groups/${name}/offsets`, resetBody(change)];
    default:
      return ['DELETE', `${isOfGroups(change) ? 'groups' : 'topics'}/${name}`];
  }
}

const HTTP_STATUS: Readonly<Record<string, number>> = {
  UNKNOWN_TOPIC_OR_PARTITION: 404,
  GROUP_ID_NOT_FOUND: 404,
  NON_EMPTY_GROUP: 409,
};

const isOneRoute = ({ configs, partitions, addedPartitions, replicas }: Alter): boolean =>
  (addedPartitions ?? replicas) === undefined && (configs === undefined || partitions === undefined);

const webUi: Interface = {
  name: 'web UI',
  maxItems: 1,
  supports(change) {
    if (change.operation === 'alter') return isOneRoute(change);
    return change.operation === 'create' ? !change.ifNotExists : !('ifExists' in change && change.ifExists);
  },
  errorKindOf: (errorName) => `HTTP ${HTTP_STATUS[errorName] ?? 422}`,
  async connect(cluster) {
    const url = await cluster.serveWebUi();
    const send = (method: string, path: string, body: object = {}) =>
      fetch(`${url}/_/${path}`, { method, body: JSON.stringify(body) });
    return {
      async run(change, [name = '']) {
        const response = await send(...requestOf(change, name));
        const [first] = [await response.json()].flat();
        return [{ ...resultOf(first as Entry), errorKind: response.ok ? undefined : `HTTP ${response.status}` }];
      },
      async preview(reset, group) {
        const json = await (await send('POST', `groups/${group}/offsets/preview`, resetBody(reset))).json();
        return Array.isArray(json) ? json.map(({ partition, from, to }) => [partition, from, to]) : undefined;
      },
    };
  },
};

class SessionUnderTest extends TestApiSession {
  override get clientProperties(): Map<string, string> {
    return super.clientProperties.set('client.id', CLIENT_ID);
  }
}

const testCalls: Interface = {
  name: 'test calls',
  maxItems: 1,
  supports: (change) =>
    change.operation === 'create' ? !change.ifNotExists : change.operation === 'delete' && change.ifExists,
  errorKindOf: (errorName) => errorName,
  connect({ address, settings }) {
    const session = new SessionUnderTest({
      kind: 'cluster',
      connectionInfo: () => ({ bootstrapServers: address, access: { users: [], tls: false } }),
      clientProperties: () => Object.entries({ ...settings, 'bootstrap.servers': address }),
      clientEnvironment: { clock: systemClock },
      brokers: () => [],
    });
    const call = (change: Change, name: string | undefined) => {
      if (change.operation !== 'create') return runCall(session, 'deleteTopic', { topic: name });
      const { partitions, replicas: replicationFactor, configs } = change;
      return runCall(session, 'createTopic', { name, partitions, replicationFactor, configs });
    };
    const failed = ({ outcome, message, errorName }: KafkaError & Entry): Result => ({
      ...{ outcome, message },
      errorKind: errorName,
    });
    return { run: async (change, [name]) => [await call(change, name).then(resultOf, failed)] };
  },
};

function placeOf(position: Position): ResetSpec {
  if (position.kind === 'offset') return { kind: 'to-offset', offset: position.offset };
  if (position.kind === 'time') return { kind: 'to-time', timeMs: position.timestampMs };
  return position.kind === 'shift' ? { kind: 'shift-by', count: position.by } : { kind: `to-${position.kind}` };
}

async function planOf(
  site: AdminContext,
  change: Change,
  names: readonly string[],
): Promise<{ apply(): Promise<ItemReport[]> }> {
  if (change.operation === 'empty') return planTopicPurge(site, names);
  if (change.operation === 'reset') {
    const { position, topic, partition } = change;
    const plan = await planReset(site, await readGroup(site, names[0] ?? ''), {
      spec: placeOf(position),
      topics: topic === undefined ? undefined : [{ name: topic }],
      partitions: partition === undefined ? undefined : [partition],
    });
    if (plan.validationError !== undefined) throw plan.validationError;
    return { apply: async () => [await applyReset(site, plan)] };
  }
  if (change.operation !== 'create' && change.operation !== 'alter')
    return (isOfGroups(change) ? planGroupDeletion : planTopicDeletion)(site, names, change.ifExists);
  const settings = { replicationFactor: change.replicas, configs: new Map(Object.entries(change.configs ?? {})) };
  if (change.operation === 'alter') {
    const { partitions, addedPartitions, deletedConfig = [] } = change;
    return planAlteration(site, names, {
      ...settings,
      partitions,
      addedPartitions,
      resetConfigs: [deletedConfig].flat(),
    });
  }
  const topics = names.map((name) => ({ name, numPartitions: change.partitions, ...settings }));
  return planTopicCreation(site, topics, change);
}

/** Only this interface shows the Kafka error of every operation. */
const operations: Interface = {
  name: 'operations',
  maxItems: 3,
  supports: () => true,
  errorKindOf: (errorName) => errorName,
  connect: ({ address, settings }) => ({
    async run(change, names) {
      const properties = new Map(Object.entries({ ...settings, 'bootstrap.servers': address }));
      const client = await KafkaClient.create('admin', properties);
      const reported = (outcome: Outcome, error?: KafkaError): Result => ({
        ...{ outcome, message: error?.message ?? '' },
        errorKind: error?.errorName,
      });
      try {
        const plan = await planOf({ client, initialMetadata: await readInitialMetadata(client) }, change, names).catch(
          (error: unknown) => {
            if (error instanceof KafkaError) return error;
            throw error;
          },
        );
        if (plan instanceof KafkaError) return names.map(() => reported('refused', plan));
        return (await plan.apply()).map(({ outcome, failure }) => reported(outcome, failure));
      } finally {
        client.close();
      }
    },
  }),
};

/** The interfaces that users have. They also explain the errors of a plan, such as a timeout. */
export const USER_INTERFACES: readonly Interface[] = [cli, webUi, testCalls];
export const INTERFACES: readonly Interface[] = [...USER_INTERFACES, operations];
