/** Runs the commands of zookeeper-shell. */
import { parseConnect } from '../../../instances/node-addresses.ts';
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import { printLine } from '../../framework/render.ts';
import { LOCAL_BROKER } from '../../instances/local-broker.ts';
import { settleTarget } from '../../targeting/announce.ts';
import { runningAddresses } from '../../targeting/identity.ts';
import { settingsOf } from '../../targeting/target.ts';
import { withAdmin } from '../admin/admin-session.ts';
import { terse } from '../runner/failures.ts';
import { checkLocalBroker, chooseOwner, chrootsAt, controllerOf, localOwners } from '../runner/zookeeper-option.ts';
import { readZnodes, SERVED_PATH, withoutBrokers, type Znodes } from './znodes.ts';

const SERVED =
  'Only ls [-R] PATH and get PATH work, for /brokers/ids, /brokers/topics, /config/topics, /controller and /cluster/id.';

/** An explicit target cluster, given before the tool's name, overrides the one at the ZooKeeper address. */
const isNamed = ({ target: { options } }: CommandContext): boolean =>
  (options?.bootstrapServer ?? options?.profile) !== undefined;

const isAtOrBelow = (path: string, parent: string): boolean => `${path}/`.startsWith(`${parent}/`);

async function znodesOfCluster(connect: string, path: string, io: CommandContext): Promise<Znodes> {
  const owners = isNamed(io) ? [] : localOwners(io);
  const controller = controllerOf(connect, owners);
  // Start scripts poll /brokers/ids. Only a broker can list the topics of a cluster that has had brokers.
  if (controller?.isBrokerRunning === false && (controller.keys.length === 0 || !/topics|cluster/.test(path)))
    return withoutBrokers();
  const profile = chooseOwner(connect, owners);
  const isAssumed = profile === undefined && !isNamed(io);
  if (isAssumed) await checkLocalBroker();
  const question = {
    ...io.target.options,
    ...(profile && { profile }),
    ...(isAssumed && { bootstrapServer: LOCAL_BROKER }),
  };
  const target = await settleTarget(question, { isAssumed, imitatesKafka: true }, io);
  const properties = settingsOf(target, io.cwd);
  const protocol = properties.get('security.protocol') ?? 'PLAINTEXT';
  return withAdmin(
    io,
    { bootstrapServer: profile ? runningAddresses(target, io.env) : target.bootstrapServers, properties },
    (admin) => readZnodes(admin, protocol, path),
  );
}

/** The znodes at and below `path`, by their paths from there. A cluster's chroot may be in the address, in the path, or in both. */
async function subtree(connect: string, path: string, io: CommandContext): Promise<Znodes> {
  const { chroot: typed } = parseConnect(connect);
  const absolute = typed + path;
  const known = isNamed(io) ? [] : chrootsAt(connect, localOwners(io));
  const chroots = known.length > 0 ? known : [typed];
  const all: Znodes = new Map(chroots.map((each) => [each, null]));
  const chroot = chroots.sort().findLast((each) => isAtOrBelow(absolute, each));
  if (chroot !== undefined) {
    const inner = absolute.slice(chroot.length);
    if (!SERVED_PATH.test(inner)) throw usageError(`the znode ${JSON.stringify(absolute)} is not served`, SERVED);
    const cluster = connect.replace(/\/.*/s, '') + chroot;
    for (const [at, data] of await znodesOfCluster(cluster, inner, io)) all.set(chroot + at, data);
  }
  return new Map(
    [...all].filter(([at]) => isAtOrBelow(at, absolute)).map(([at, data]) => [at.slice(absolute.length), data]),
  );
}

/** The sorted names of the children of each parent. */
function childrenOf(znodes: Znodes): (parent: string) => string[] {
  const children = new Map<string, Set<string>>();
  for (const path of znodes.keys())
    for (const { 0: name, index } of path.matchAll(/[^/]+/g)) {
      const parent = path.slice(0, index - 1);
      children.set(parent, (children.get(parent) ?? new Set<string>()).add(name));
    }
  return (parent) => [...(children.get(parent) ?? [])].sort();
}

/** Resolves to false when the znode does not exist. Throws for a command that is rejected or fails. */
export async function execute(connect: string, words: readonly string[], io: CommandContext): Promise<boolean> {
  const [, command, typed] = /^(ls|ls -R|get) (\S+)$/.exec(words.join(' ')) ?? [];
  if (typed === undefined) {
    const what = /^(?:ls|get)$/.test(words[0] ?? '') ? words.join(' ') : words[0];
    throw usageError(`${JSON.stringify(what)} is not supported`, SERVED);
  }
  if (!typed.startsWith('/')) throw terse('Path must start with / character', 'USAGE_ERROR');
  if (/.\/$/.test(typed)) throw terse('Path must not end with / character', 'USAGE_ERROR');
  const path = typed === '/' ? '' : typed;
  const znodes = await subtree(connect, path, io);
  const children = childrenOf(znodes);
  const descendants = (parent: string): string[] => {
    const paths = children(parent).map((name) => `${parent}/${name}`);
    return [...paths, ...paths.flatMap(descendants)];
  };
  if (znodes.size === 0) printLine(io, `Node does not exist: ${typed}`, 'stderr');
  else if (command === 'get') printLine(io, JSON.stringify(znodes.get('') ?? null));
  else if (command === 'ls') printLine(io, `[${children('').join(', ')}]`);
  else for (const line of [typed, ...descendants('').map((below) => path + below)]) printLine(io, line);
  return znodes.size > 0;
}
