/**
 * Runs the commands of zookeeper-shell. There is no ZooKeeper: znodes are built from the metadata of the local cluster
 * whose `zookeeper.connect` is the given address (the address's owner).
 */
import { parseZooKeeperConnect } from '../../../instances/node-addresses.ts';
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import { printDataLine, printLine } from '../../framework/render.ts';
import { resolveAndAnnounceTarget } from '../../targeting/announce.ts';
import { runningAddresses } from '../../targeting/identity.ts';
import { LOCAL_BROKER } from '../../targeting/local-broker.ts';
import { settingsOf } from '../../targeting/target.ts';
import { withAdmin } from '../admin/admin-session.ts';
import { terseError } from '../output/failures.ts';
import {
  checkLocalBroker,
  chrootsAt,
  controllerOf,
  localZooKeeperCandidates,
  resolveZooKeeperInstance,
} from '../runner/zookeeper-option.ts';
import { emptyClusterZnodes, readZnodes, SUPPORTED_PATH, type Znodes } from './znodes.ts';

const SUPPORTED_HINT =
  'Only ls [-R] PATH and get PATH work, for /brokers/ids, /brokers/topics, /config/topics, /controller and /cluster/id.';

/** An explicit target cluster, given before the tool's name, overrides the one at the ZooKeeper address. */
const hasExplicitTarget = ({ target: { options } }: CommandContext): boolean =>
  (options?.bootstrapServer ?? options?.profile) !== undefined;

const isAtOrBelow = (path: string, parent: string): boolean => `${path}/`.startsWith(`${parent}/`);

async function znodesOfCluster(connect: string, path: string, io: CommandContext): Promise<Znodes> {
  const owners = hasExplicitTarget(io) ? [] : localZooKeeperCandidates(io);
  const controller = controllerOf(connect, owners);
  // Start scripts poll /brokers/ids. Only a broker can list the topics of a cluster that has had brokers.
  if (controller?.isBrokerRunning === false && (controller.keys.length === 0 || !/topics|cluster/.test(path)))
    return emptyClusterZnodes();
  const profile = resolveZooKeeperInstance(connect, owners);
  const usesDefaultBroker = profile === undefined && !hasExplicitTarget(io);
  if (usesDefaultBroker) await checkLocalBroker();
  const targetOptions = {
    ...io.target.options,
    ...(profile && { profile }),
    ...(usesDefaultBroker && { bootstrapServer: LOCAL_BROKER }),
  };
  const target = await resolveAndAnnounceTarget(
    targetOptions,
    { isDefaultAddress: usesDefaultBroker, isKafkaTool: true },
    io,
  );
  const properties = settingsOf(target, io.cwd);
  const protocol = properties.get('security.protocol') ?? 'PLAINTEXT';
  return withAdmin(
    io,
    { bootstrapServer: profile ? runningAddresses(target, io.env) : target.bootstrapServers, properties },
    (admin) => readZnodes(admin, protocol, path),
  );
}

/**
 * The znodes at and below `path`, keyed by relative path. A cluster's chroot may be in the address, in the path, or in
 * both.
 */
async function subtree(connect: string, path: string, io: CommandContext): Promise<Znodes> {
  const { chroot: addressChroot } = parseZooKeeperConnect(connect);
  const absolute = addressChroot + path;
  const knownChroots = hasExplicitTarget(io) ? [] : chrootsAt(connect, localZooKeeperCandidates(io));
  const chroots = knownChroots.length > 0 ? knownChroots : [addressChroot];
  const all: Znodes = new Map(chroots.map((each) => [each, null]));
  const chroot = chroots.sort().findLast((each) => isAtOrBelow(absolute, each));
  if (chroot !== undefined) {
    const relativePath = absolute.slice(chroot.length);
    if (!SUPPORTED_PATH.test(relativePath))
      throw usageError(`the znode ${JSON.stringify(absolute)} is not served`, SUPPORTED_HINT);
    const cluster = connect.replace(/\/.*/s, '') + chroot;
    for (const [znodePath, data] of await znodesOfCluster(cluster, relativePath, io)) all.set(chroot + znodePath, data);
  }
  return new Map(
    [...all]
      .filter(([znodePath]) => isAtOrBelow(znodePath, absolute))
      .map(([znodePath, data]) => [znodePath.slice(absolute.length), data]),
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
export async function execute(connect: string, args: readonly string[], io: CommandContext): Promise<boolean> {
  const [, command, pathArg] = /^(ls|ls -R|get) (\S+)$/.exec(args.join(' ')) ?? [];
  if (pathArg === undefined) {
    const commandText = /^(?:ls|get)$/.test(args[0] ?? '') ? args.join(' ') : args[0];
    throw usageError(`${JSON.stringify(commandText)} is not supported`, SUPPORTED_HINT);
  }
  if (!pathArg.startsWith('/')) throw terseError('Path must start with / character', 'USAGE_ERROR');
  if (/.\/$/.test(pathArg)) throw terseError('Path must not end with / character', 'USAGE_ERROR');
  const path = pathArg === '/' ? '' : pathArg;
  const znodes = await subtree(connect, path, io);
  const children = childrenOf(znodes);
  const descendants = (parent: string): string[] => {
    const paths = children(parent).map((name) => `${parent}/${name}`);
    return [...paths, ...paths.flatMap(descendants)];
  };
  if (znodes.size === 0) printLine(io, `Node does not exist: ${pathArg}`, 'stderr');
  else if (command === 'get') printDataLine(io, JSON.stringify(znodes.get('') ?? null));
  else if (command === 'ls') printLine(io, `[${children('').join(', ')}]`);
  else for (const line of [pathArg, ...descendants('').map((below) => path + below)]) printDataLine(io, line);
  return znodes.size > 0;
}
