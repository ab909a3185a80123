/**
 * Groups connections into applications.
 *
 * A client id counts as a name unless it is a library default. One process is one application, but different names in
 * it stay apart unless they differ only in their role, or only one of them consumes and does not produce. If the
 * process is unknown (another machine or user, a container, Windows), connections with the same host, user and library
 * are merged by name, group or transactional id. Members of a group, and processes with the same name, user and topics,
 * are instances of one application.
 */
import { getOrInsert, groupBy } from '../../../common/base/get-or-insert.ts';
import type { ObservedConnection } from './api.ts';
import { applicationNameOf, withoutRole } from './names.ts';

/** A member of a group, as its coordinator describes it. */
export interface MemberInfo {
  readonly groupId: string;
  readonly clientId: string;
  readonly host: string;
  /** Its partitions, as `TOPIC PARTITION`. */
  readonly partitions: ReadonlySet<string>;
}

/** A connection with the application name from its client id. */
export interface NamedConnection extends ObservedConnection {
  /** Empty for a default client id. */
  readonly name: string;
}

export interface Application {
  readonly id: string;
  readonly name: string;
  readonly groups: readonly string[];
  readonly clients: readonly NamedConnection[];
}

type ConnectionSet = readonly NamedConnection[];

export function distinctNames(names: Iterable<string>): string[] {
  return [...new Set(names)].filter((name) => name !== '').sort();
}

const groupsOf = (set: ConnectionSet): string[] => distinctNames(set.flatMap(({ groups }) => groups));
const producedTopicsOf = (set: ConnectionSet): string[] =>
  distinctNames(set.flatMap(({ writes }) => writes.map(({ topic }) => topic)));
const consumedTopicsOf = (set: ConnectionSet): string[] =>
  distinctNames(set.flatMap(({ reads }) => reads.map(({ topic }) => topic)));
export const programsOf = (set: ConnectionSet): string[] =>
  distinctNames(set.map(({ process }) => process?.program ?? ''));
const keyOf = (...fields: unknown[]): string => JSON.stringify(fields);

/** Identifies the client's process or, when that is unknown, approximates it by host, user and library. */
function originOf({ process, host, summary }: NamedConnection): string {
  return process?.key ?? keyOf(host, summary.user, summary.software);
}

/** Merges the sets that share a key, transitively (union-find). */
function mergeByKey(
  sets: readonly ConnectionSet[],
  keysOf: (set: ConnectionSet) => readonly string[],
): ConnectionSet[] {
  const parents = sets.map((_, i) => i);
  const rootOf = (start: number): number => {
    let root = start;
    while (parents[root] !== root) root = parents[root] ?? root;
    parents[start] = root;
    return root;
  };
  const firstSetByKey = new Map<string, number>();
  sets.forEach((set, i) => {
    for (const key of keysOf(set)) parents[rootOf(i)] = rootOf(getOrInsert(firstSetByKey, key, () => i));
  });
  return bucketBy(sets, (_, i) => String(rootOf(i))).map((bucket) => bucket.flat());
}

function bucketBy(
  sets: readonly ConnectionSet[],
  bucketKeyOf: (set: ConnectionSet, i: number) => string,
): ConnectionSet[][] {
  const found = new Map<string, ConnectionSet[]>();
  for (const [i, set] of sets.entries()) getOrInsert(found, bucketKeyOf(set, i), () => []).push(set);
  return [...found.values()];
}

/** The keys that a connection shares only with connections of the same application instance. */
function keysOfClient(client: NamedConnection): string[] {
  const { name, process, groups, transactionalId, summary } = client;
  const origin = originOf(client);
  const keys = groups.map((groupId) => keyOf('group', origin, groupId));
  if (transactionalId !== null) keys.push(keyOf('transaction', origin, transactionalId));
  if (name !== '' || process !== null) return [...keys, keyOf('name', origin, name)];
  if (keys.length > 0) return keys;
  // Any process on the host may have this client id, so consumers and producers stay apart.
  return [keyOf('work', origin, summary.clientId, consumedTopicsOf([client]), producedTopicsOf([client]))];
}

/**
 * Infers the group of each connection. Most consumers use a separate connection for their coordinator. When none is
 * visible, as after a coordinator failure, the members' client ids are matched instead.
 */
function withGroups(
  connections: readonly ObservedConnection[],
  members: readonly MemberInfo[],
  groupTopics: ReadonlyMap<string, readonly string[]>,
): NamedConnection[] {
  const byClient = groupBy(members, ({ host, clientId }) => keyOf(host, clientId));
  const seenGroups = new Set(connections.flatMap(({ groups }) => groups));
  return connections.map((connection) => {
    const { summary, host, reads, writes, committedGroup, process } = connection;
    const client = { ...connection, name: applicationNameOf(summary.clientId, summary.software) };
    if (client.groups.length > 0) return client;
    if (committedGroup !== null && reads.length > 0) return { ...client, groups: [committedGroup] };
    if (reads.length === 0 && (client.name === '' || writes.length === 0)) return client;
    const isIdentified = process !== null || client.name !== '';
    const candidates = (byClient.get(keyOf(host, summary.clientId)) ?? []).filter(({ groupId, partitions }) => {
      if (isIdentified && seenGroups.has(groupId)) return false;
      const isInput = ({ topic }: { readonly topic: string }): boolean =>
        groupTopics.get(groupId)?.includes(topic) === true;
      // A member has no partitions during a rebalance.
      if (client.name !== '') return reads.every(isInput) && !writes.some(isInput);
      return reads.every(({ topic, partitions: read }) =>
        read.some(({ partition }) => partitions.has(`${topic} ${partition}`)),
      );
    });
    // With several candidates, the group is ambiguous. Each of them gets its edge in the flow graph anyway.
    const [first] = distinctNames(candidates.map(({ groupId }) => groupId));
    return first === undefined ? client : { ...client, groups: [first] };
  });
}

/** Merges differently named sets of one origin, unless one of them consumes what another produces. */
function mergeUnlessPipeline(
  sets: readonly ConnectionSet[],
  topicsOf: (set: ConnectionSet) => string[],
): readonly ConnectionSet[] {
  const consumers = new Map<string, ConnectionSet[]>();
  for (const set of sets) for (const topic of topicsOf(set)) getOrInsert(consumers, topic, () => []).push(set);
  const feedsOther = (set: ConnectionSet): boolean =>
    producedTopicsOf(set).some((topic) => consumers.get(topic)?.some((consumer) => consumer !== set));
  return sets.some(feedsOther) ? sets : [sets.flat()];
}

function nameOf(set: ConnectionSet): string {
  const names = distinctNames(set.map(({ name }) => name));
  const [baseName, otherBaseName] = distinctNames(names.map(withoutRole));
  if (names.length === 1) return names[0] ?? '';
  if (baseName !== undefined && otherBaseName === undefined) return baseName;
  const groups = groupsOf(set).filter((groupId) => !/^(?:console|perf)-consumer-\d+$/.test(groupId));
  const ids = distinctNames(set.map(({ summary }) => summary.clientId));
  const [program] = programsOf(set);
  const tool = ids.find((id) => /^(?:console|ottla|perf)-/.test(id));
  const fallback = baseName ?? tool ?? program ?? groups[0] ?? ids[0] ?? `unnamed client at ${set[0]?.host}`;
  return groups.length === 1 ? (groups[0] ?? '') : fallback;
}

/** Merges the sets of each process or host that have different names but are one application. */
function mergeRelatedNames(
  sets: readonly ConnectionSet[],
  topicsOf: (set: ConnectionSet) => string[],
): ConnectionSet[] {
  const baseNameKey = (set: ConnectionSet, i: number): string => {
    const named = set.find(({ name }) => name !== '');
    return named === undefined ? String(i) : keyOf(originOf(named), withoutRole(named.name));
  };
  const byBaseName = bucketBy(sets, baseNameKey).flatMap((bucket) => mergeUnlessPipeline(bucket, topicsOf));
  return bucketBy(byBaseName, ([first], i) => first?.process?.key ?? String(i)).flatMap((ofProcess) => {
    const active = ofProcess.filter((set) => topicsOf(set).length + producedTopicsOf(set).length > 0);
    const [consumer, otherConsumer] = active.filter((set) => topicsOf(set).length > 0);
    const isSingleStage =
      consumer !== undefined && otherConsumer === undefined && producedTopicsOf(consumer).length === 0;
    return active.length === 1 || isSingleStage ? mergeUnlessPipeline(ofProcess, topicsOf) : ofProcess;
  });
}

/**
 * Merges each closed set into a running one with its client id that produces to its topics, as an earlier run of it.
 */
function mergeEarlierRuns(sets: readonly ConnectionSet[]): ConnectionSet[] {
  const idsOf = (set: ConnectionSet): string[] =>
    distinctNames(set.map(({ name, summary }) => name || summary.clientId));
  const hasEnded = (set: ConnectionSet): boolean => set.every(({ isClosed }) => isClosed);
  const running = sets.filter((set) => !hasEnded(set)).map((set) => [...set]);
  const byId = new Map<string, { readonly connections: NamedConnection[]; readonly topics: ReadonlySet<string> }[]>();
  for (const set of running) {
    const entry = { connections: set, topics: new Set(producedTopicsOf(set)) };
    for (const id of idsOf(set)) getOrInsert(byId, id, () => []).push(entry);
  }
  const unmatched = sets.filter(hasEnded).filter((set) => {
    const written = producedTopicsOf(set);
    const successor = idsOf(set)
      .flatMap((id) => byId.get(id) ?? [])
      .find(({ topics }) => written.length > 0 && written.every((topic) => topics.has(topic)));
    successor?.connections.push(...set);
    return successor === undefined;
  });
  return [...running, ...unmatched];
}

/** @param groupTopics the topics of each group, also those that its members do not fetch at the moment */
export function findApplications(
  connections: readonly ObservedConnection[],
  members: readonly MemberInfo[],
  groupTopics: ReadonlyMap<string, readonly string[]>,
): Application[] {
  const topicsOf = (set: ConnectionSet): string[] =>
    distinctNames([...consumedTopicsOf(set), ...groupsOf(set).flatMap((groupId) => groupTopics.get(groupId) ?? [])]);
  const single = withGroups(connections, members, groupTopics).map((client) => [client]);
  const programs = mergeRelatedNames(
    mergeByKey(single, (set) => set.flatMap(keysOfClient)),
    topicsOf,
  );
  const instances = mergeByKey(programs, (set) => {
    const groups = groupsOf(set);
    return groups.length > 0
      ? groups
      : [keyOf(nameOf(set), set[0]?.summary.user, consumedTopicsOf(set), producedTopicsOf(set))];
  });
  const firstMs = (set: ConnectionSet): number =>
    set.reduce((ms, { summary }) => Math.min(ms, summary.connectedMs), Infinity);
  const counts = new Map<string, number>();
  return mergeEarlierRuns(instances)
    .sort((a, b) => firstMs(a) - firstMs(b))
    .map((clients) => {
      const name = nameOf(clients);
      const groups = groupsOf(clients);
      const id = groups[0] === undefined ? `client:${name}` : `group:${groups[0]}`;
      const number = (counts.get(id) ?? 0) + 1;
      counts.set(id, number);
      return { id: number === 1 ? id : `${number}:${id}`, name, groups, clients };
    });
}
