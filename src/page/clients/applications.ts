/**
 * Groups connections into applications.
 *
 * A client id counts as a name unless it is a library default. One process is one application, but different names in
 * it stay apart unless they differ only in their role, or only one of them consumes and does not produce. If the
 * process is unknown (another machine or user, a container, Windows), connections with the same host, user and library
 * are merged by name, group or transactional id. Members of a group, and processes with the same name, user and topics,
 * are instances of one application.
 */
import { getOrInsert, groupBy } from '../../base/get-or-insert.ts';
import type { SeenConnection } from './api.ts';
import { chosenName, withoutRole } from './names.ts';

/** A member of a group, as its coordinator describes it. */
export interface KnownMember {
  readonly groupId: string;
  readonly clientId: string;
  readonly host: string;
  /** Its partitions, as `TOPIC PARTITION`. */
  readonly partitions: ReadonlySet<string>;
}

/** A connection with the application name from its client id. */
export interface Client extends SeenConnection {
  /** Empty for a default client id. */
  readonly name: string;
}

export interface Application {
  readonly id: string;
  readonly name: string;
  readonly groups: readonly string[];
  readonly clients: readonly Client[];
}

type Part = readonly Client[];

export function distinct(names: Iterable<string>): string[] {
  return [...new Set(names)].filter((name) => name !== '').sort();
}

const groupsOf = (part: Part): string[] => distinct(part.flatMap(({ groups }) => groups));
const writesOf = (part: Part): string[] => distinct(part.flatMap(({ writes }) => writes.map(({ topic }) => topic)));
const readsOf = (part: Part): string[] => distinct(part.flatMap(({ reads }) => reads.map(({ topic }) => topic)));
export const programsOf = (part: Part): string[] => distinct(part.map(({ process }) => process?.program ?? ''));
const keyOf = (...facts: unknown[]): string => JSON.stringify(facts);

/** Identifies the client's process or, when that is unknown, approximates it by host, user and library. */
function placeOf({ process, host, summary }: Client): string {
  return process?.key ?? keyOf(host, summary.user, summary.software);
}

/** Merges the sets that share a key, transitively (union-find). */
function joinBy(parts: readonly Part[], keysOf: (part: Part) => readonly string[]): Part[] {
  const parents = parts.map((_, i) => i);
  const rootOf = (start: number): number => {
    let root = start;
    while (parents[root] !== root) root = parents[root] ?? root;
    parents[start] = root;
    return root;
  };
  const owners = new Map<string, number>();
  parts.forEach((part, i) => {
    for (const key of keysOf(part)) parents[rootOf(i)] = rootOf(getOrInsert(owners, key, () => i));
  });
  return sortInto(parts, (_, i) => String(rootOf(i))).map((same) => same.flat());
}

function sortInto(parts: readonly Part[], keyOfPart: (part: Part, i: number) => string): Part[][] {
  const found = new Map<string, Part[]>();
  for (const [i, part] of parts.entries()) getOrInsert(found, keyOfPart(part, i), () => []).push(part);
  return [...found.values()];
}

/** The keys that a connection shares only with connections of the same application instance. */
function keysOfClient(client: Client): string[] {
  const { name, process, groups, transactionalId, summary } = client;
  const place = placeOf(client);
  const keys = groups.map((groupId) => keyOf('group', place, groupId));
  if (transactionalId !== null) keys.push(keyOf('transaction', place, transactionalId));
  if (name !== '' || process !== null) return [...keys, keyOf('name', place, name)];
  if (keys.length > 0) return keys;
  // Any process on the host may have this client id, so consumers and producers stay apart.
  return [keyOf('work', place, summary.clientId, readsOf([client]), writesOf([client]))];
}

/**
 * Infers the group of each connection. Most consumers use a separate connection for their coordinator. When none is
 * visible, as after a coordinator failure, the members' client ids are matched instead.
 */
function withGroups(
  connections: readonly SeenConnection[],
  members: readonly KnownMember[],
  groupTopics: ReadonlyMap<string, readonly string[]>,
): Client[] {
  const byClient = groupBy(members, ({ host, clientId }) => keyOf(host, clientId));
  const seenGroups = new Set(connections.flatMap(({ groups }) => groups));
  return connections.map((connection) => {
    const { summary, host, reads, writes, committedGroup, process } = connection;
    const client = { ...connection, name: chosenName(summary.clientId, summary.software) };
    if (client.groups.length > 0) return client;
    if (committedGroup !== null && reads.length > 0) return { ...client, groups: [committedGroup] };
    if (reads.length === 0 && (client.name === '' || writes.length === 0)) return client;
    const isIdentified = process !== null || client.name !== '';
    const fitting = (byClient.get(keyOf(host, summary.clientId)) ?? []).filter(({ groupId, partitions }) => {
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
    const [first] = distinct(fitting.map(({ groupId }) => groupId));
    return first === undefined ? client : { ...client, groups: [first] };
  });
}

/** Merges differently named sets of one origin, unless one of them consumes what another produces. */
function joinUnlessPipeline(parts: readonly Part[], topicsOf: (part: Part) => string[]): readonly Part[] {
  const readers = new Map<string, Part[]>();
  for (const part of parts) for (const topic of topicsOf(part)) getOrInsert(readers, topic, () => []).push(part);
  const feedsOther = (part: Part): boolean =>
    writesOf(part).some((topic) => readers.get(topic)?.some((reader) => reader !== part));
  return parts.some(feedsOther) ? parts : [parts.flat()];
}

function nameOf(part: Part): string {
  const names = distinct(part.map(({ name }) => name));
  const [stem, otherStem] = distinct(names.map(withoutRole));
  if (names.length === 1) return names[0] ?? '';
  if (stem !== undefined && otherStem === undefined) return stem;
  const groups = groupsOf(part).filter((groupId) => !/^(?:console|perf)-consumer-\d+$/.test(groupId));
  const ids = distinct(part.map(({ summary }) => summary.clientId));
  const [program] = programsOf(part);
  const tool = ids.find((id) => /^(?:console|ottla|perf)-/.test(id));
  const fallback = stem ?? tool ?? program ?? groups[0] ?? ids[0] ?? `unnamed client at ${part[0]?.host}`;
  return groups.length === 1 ? (groups[0] ?? '') : fallback;
}

/** Merges the sets of each process or host that have different names but are one application. */
function joinNames(parts: readonly Part[], topicsOf: (part: Part) => string[]): Part[] {
  const stemKey = (part: Part, i: number): string => {
    const named = part.find(({ name }) => name !== '');
    return named === undefined ? String(i) : keyOf(placeOf(named), withoutRole(named.name));
  };
  const byStem = sortInto(parts, stemKey).flatMap((same) => joinUnlessPipeline(same, topicsOf));
  return sortInto(byStem, ([first], i) => first?.process?.key ?? String(i)).flatMap((ofProcess) => {
    const working = ofProcess.filter((part) => topicsOf(part).length + writesOf(part).length > 0);
    const [reader, otherReader] = working.filter((part) => topicsOf(part).length > 0);
    const isOneStep = reader !== undefined && otherReader === undefined && writesOf(reader).length === 0;
    return working.length === 1 || isOneStep ? joinUnlessPipeline(ofProcess, topicsOf) : ofProcess;
  });
}

/**
 * Merges each closed set into a running one with its client id that produces to its topics, as an earlier run of it.
 */
function joinEarlierRuns(parts: readonly Part[]): Part[] {
  const idsOf = (part: Part): string[] => distinct(part.map(({ name, summary }) => name || summary.clientId));
  const hasEnded = (part: Part): boolean => part.every(({ isClosed }) => isClosed);
  const running = parts.filter((part) => !hasEnded(part)).map((part) => [...part]);
  const byId = new Map<string, { readonly part: Client[]; readonly topics: ReadonlySet<string> }[]>();
  for (const part of running) {
    const entry = { part, topics: new Set(writesOf(part)) };
    for (const id of idsOf(part)) getOrInsert(byId, id, () => []).push(entry);
  }
  const alone = parts.filter(hasEnded).filter((part) => {
    const written = writesOf(part);
    const later = idsOf(part)
      .flatMap((id) => byId.get(id) ?? [])
      .find(({ topics }) => written.length > 0 && written.every((topic) => topics.has(topic)));
    later?.part.push(...part);
    return later === undefined;
  });
  return [...running, ...alone];
}

/** @param groupTopics the topics of each group, also those that its members do not fetch at the moment */
export function findApplications(
  connections: readonly SeenConnection[],
  members: readonly KnownMember[],
  groupTopics: ReadonlyMap<string, readonly string[]>,
): Application[] {
  const topicsOf = (part: Part): string[] =>
    distinct([...readsOf(part), ...groupsOf(part).flatMap((groupId) => groupTopics.get(groupId) ?? [])]);
  const single = withGroups(connections, members, groupTopics).map((client) => [client]);
  const programs = joinNames(
    joinBy(single, (part) => part.flatMap(keysOfClient)),
    topicsOf,
  );
  const instances = joinBy(programs, (part) => {
    const groups = groupsOf(part);
    return groups.length > 0 ? groups : [keyOf(nameOf(part), part[0]?.summary.user, readsOf(part), writesOf(part))];
  });
  const firstMs = (part: Part): number => part.reduce((ms, { summary }) => Math.min(ms, summary.connectedMs), Infinity);
  const counts = new Map<string, number>();
  return joinEarlierRuns(instances)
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
