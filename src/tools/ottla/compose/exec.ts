import { basename } from 'node:path';
import { startCommand } from '../../../base/system/processes/user-command.ts';
import { shellWord } from '../../../base/system/shell-word.ts';
import { commandsOf } from '../../../cluster/compose/shell/shell.ts';
import { ClusterError } from '../../../cluster/layout.ts';
import { ottlaCommand } from '../../../cluster/processes/ottla-command.ts';
import { launcherServers } from '../../../cluster/security/access.ts';
import { type ComposeContext, nodesOf } from './context.ts';
import { CONFIG_OPTION, type Login, loginOf } from './exec-login.ts';
import { addressHere, type ProjectCluster } from './project.ts';

/** Options of Kafka's tools that take the addresses of brokers. */
const ADDRESS_OPTION = /^--?(?:bootstrap-server|broker-list|bootstrap-controller|brokers)$/;
const ZOOKEEPER_OPTION = /^--?zookeeper$/;

/**
 * Runs a Kafka tool as if it ran in the container of a service. It runs ottla's own tool and replaces the addresses of the
 * compose file by those on this machine. Resolves to the tool's exit code.
 */
export async function exec(context: ComposeContext, service: string, command: readonly string[]): Promise<number> {
  const clusters = context.project.clusters();
  nodesOf(context, [service]);
  const { name, args } = toolOf(command, service);
  const running = clusters.find(({ cluster }) => cluster.runningIds().length > 0);
  if (running === undefined) throw new ClusterError('no broker of this file runs; start it with: ottla compose up -d');
  const { program, args: first } = ottlaCommand();
  const { io } = context;
  const local = addressHere('localhost', clusters, service);
  const words = splitOptions(args);
  const [address] = words.find((_, i) => ADDRESS_OPTION.test(words[i - 1] ?? ''))?.split(',') ?? [];
  const target = address === undefined ? undefined : addressHere(address, clusters, service);
  const { cluster } = target ?? local ?? running;
  const login = loginOf(words, { context, service, cluster, isServed: target?.isServed ?? true });
  const env = {
    ...io.env,
    OTTLA_BOOTSTRAP_SERVERS: login.isOwn
      ? (local?.address ?? cluster.bootstrapServers)
      : (local?.internal ?? launcherServers(cluster.spec)),
    OTTLA_COMMAND_CONFIG: login.commandConfig,
  };
  await Promise.all([io.stdout.drained(), io.stderr.drained()]);
  const tool = startCommand(program, [...first, name, ...addressesHere(login, clusters, service)], {
    cwd: io.cwd,
    env,
  });
  const release = io.onInterrupt((signal) => tool.forward(signal, io.terminal.stdin), 'the command to end');
  return tool.exitCode.finally(release).finally(login.remove);
}

function toolOf(words: readonly string[], service: string): { name: string; args: readonly string[] } {
  const commands = commandsOf(words, {});
  const [command = []] = commands;
  const name = basename(command[0] ?? '').replace(/\.(?:sh|bat)$/, '');
  if (commands.length === 1 && /^(?:kafka|connect)-[a-z-]+$/.test(name)) return { name, args: command.slice(1) };
  throw new ClusterError(
    `there is no container to run ${JSON.stringify(words.join(' '))} in; tools of Kafka run, one at a time: ` +
      `ottla compose exec ${shellWord(service)} kafka-topics --bootstrap-server localhost:9092 --list`,
  );
}

/** Makes two words of `--option=value`, for the options that are changed. */
function splitOptions(args: readonly string[]): string[] {
  return args.flatMap((arg) => {
    const [, option = '', value = ''] = /^(--?[\w.-]+)=(.*)$/s.exec(arg) ?? [];
    return [ADDRESS_OPTION, ZOOKEEPER_OPTION, CONFIG_OPTION].some((known) => known.test(option))
      ? [option, value]
      : [arg];
  });
}

/** Replaces addresses in the arguments by those on this machine, and the ZooKeeper address of old commands by a broker's. */
function addressesHere({ words, isOwn }: Login, clusters: readonly ProjectCluster[], service: string): string[] {
  const toLocal = (list: string): string =>
    list
      .split(',')
      .map((address) => addressHere(address.trim(), clusters, service)?.[isOwn ? 'address' : 'internal'] ?? address)
      .join(',');
  return words.map((word, i) => {
    const before = words[i - 1] ?? '';
    if (ZOOKEEPER_OPTION.test(word)) return '--bootstrap-server';
    if (ZOOKEEPER_OPTION.test(before)) return toLocal('localhost');
    return ADDRESS_OPTION.test(before) ? toLocal(word) : word;
  });
}
