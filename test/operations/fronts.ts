/** The three fronts of the operations. Each makes a change in its own way, and gives the outcome that it tells for each item. */
import type { KafkaError } from '../../src/base/kafka-error.ts';
import { runCall } from '../../src/control/calls.ts';
import { Session } from '../../src/control/session.ts';
import { runNamed } from '../../src/tools/main.ts';
import { ownTimeClock } from '../support/own-time.ts';
import { TestIo } from '../support/tool-io.ts';
import { type Change, isOfGroups, type Outcome, PARTITIONS, type Place } from './cases.ts';

export interface Told {
  readonly outcome: Outcome;
  readonly text: string;
}

export interface Front {
  readonly name: string;
  readonly mostItems: number;
  can(change: Change): boolean;
  run(change: Change, names: readonly string[]): Promise<Told[]>;
  /** The new offsets of a reset, or undefined when it is refused. */
  preview?(place: Place, group: string): Promise<unknown>;
}

/** Faults spare ottla's own client ids. */
export const CLIENT_ID = 'judged';

type Settings = Readonly<Record<string, string>>;
type Entry = { outcome: Outcome; error?: string };

const toldBy = ({ outcome, error = '' }: Entry): Told => ({ outcome, text: error });

function placeWords(place: Place): string[] {
  if (place.kind === 'shift') return ['--shift-by', String(place.by)];
  return [
    '--to',
    String(place.kind === 'offset' ? place.offset : place.kind === 'time' ? place.timestampMs : place.kind),
  ];
}

function wordsOf(change: Change): string[] {
  if (change.verb === 'reset') return ['reset', '-y', ...placeWords(change.place)];
  if (change.verb !== 'create' && change.verb !== 'alter') return [change.verb === 'empty' ? 'empty' : 'delete'];
  const config = change.retentionMs === undefined ? [] : [`retention.ms=${change.retentionMs}`];
  if (change.verb === 'create') return ['create', '-p', String(change.partitions), ...config];
  return [...(change.added === undefined ? ['alter'] : ['add-partitions', '--num', String(change.added)]), ...config];
}

export function commandLine(address: string, settings: Settings): Front {
  const given = Object.entries({ ...settings, 'client.id': CLIENT_ID }).flatMap((pair) => ['-X', pair.join('=')]);
  const answerOf = async (words: readonly string[]) => {
    const io = new TestIo();
    const code = await runNamed('ottla', [...words, '-b', address, ...given, '--output', 'json'], io);
    return { code, answer: JSON.parse(io.stdout.text) };
  };
  return {
    name: 'the command',
    mostItems: 3,
    can: () => true,
    async run(change, names) {
      const { code, answer } = await answerOf([isOfGroups(change) ? 'groups' : 'topics', ...wordsOf(change), ...names]);
      const told = (Array.isArray(answer) ? answer : names.map(() => answer)).map(toldBy);
      if ((code === 0) !== told.every(({ outcome }) => outcome === 'done'))
        throw new Error(`exit code ${code} for ${JSON.stringify(answer)}`);
      return told;
    },
    async preview(place, group) {
      const { answer } = await answerOf(['groups', 'reset', group, '--dry-run', ...placeWords(place)]);
      return answer.partitions?.map((move: Record<string, number>) => [
        move['partition'],
        move['oldOffset'],
        move['newOffset'],
      ]);
    },
  };
}

export function page(url: string): Front {
  const send = async (method: string, path: string, body: object = {}) =>
    (await fetch(`${url}/_/${path}`, { method, body: JSON.stringify(body) })).json();
  const requestOf = (change: Change, name: string): Parameters<typeof send> => {
    if (change.verb === 'reset') return ['POST', `groups/${name}/offsets`, { to: change.place }];
    if (change.verb === 'empty') return ['POST', `topics/${name}/empty`];
    if (change.verb !== 'create' && change.verb !== 'alter')
      return ['DELETE', `${isOfGroups(change) ? 'groups' : 'topics'}/${name}`];
    const configs = { 'retention.ms': String(change.retentionMs) };
    if (change.verb === 'create') return ['POST', 'topics', { name, partitionCount: change.partitions, configs }];
    if (change.added === undefined) return ['PUT', `topics/${name}/configs`, configs];
    return ['POST', `topics/${name}/partitions`, { count: PARTITIONS + change.added }];
  };
  return {
    name: 'the page',
    mostItems: 1,
    can: (change) => change.verb !== 'alter' || change.added === undefined || change.retentionMs === undefined,
    async run(change, [name = '']) {
      const [first] = [await send(...requestOf(change, name))].flat();
      return [toldBy(first as Entry)];
    },
    async preview(to, group) {
      const answer = await send('POST', `groups/${group}/offsets/preview`, { to });
      return Array.isArray(answer)
        ? answer.map(({ partition, from, to: offset }) => [partition, from, offset])
        : undefined;
    },
  };
}

class JudgedSession extends Session {
  override get clientProperties(): Map<string, string> {
    return super.clientProperties.set('client.id', CLIENT_ID);
  }
}

export function testCalls(address: string, settings: Settings): Front {
  const session = new JudgedSession({
    kind: 'cluster',
    forClients: () => ({ bootstrapServers: address, access: { users: [], tls: false } }),
    clientProperties: () => Object.entries({ ...settings, 'bootstrap.servers': address }),
    clientEnvironment: { clock: ownTimeClock() },
    brokers: () => [],
  });
  return {
    name: 'the test call',
    mostItems: 1,
    can: ({ verb }) => verb === 'create' || verb === 'delete',
    async run(change, [name]) {
      const call =
        change.verb === 'create'
          ? runCall(session, 'createTopic', {
              name,
              partitions: change.partitions,
              configs: { 'retention.ms': change.retentionMs },
            })
          : runCall(session, 'deleteTopic', { topic: name });
      const failed = ({ outcome, message }: KafkaError & Entry): Told => ({
        outcome,
        text: message,
      });
      return [await call.then(toldBy, failed)];
    },
  };
}
