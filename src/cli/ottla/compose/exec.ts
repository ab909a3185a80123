import { basename } from 'node:path';
import { startCommand } from '../../../common/base/system/processes/user-command.ts';
import { shellWord } from '../../../common/base/system/shell-word.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { ottlaCommand } from '../../../local/cluster/processes/ottla-command.ts';
import { launcherServers } from '../../../local/cluster/security/access.ts';
import { execScopeVariables } from '../../../local/compose/exec-scope.ts';
import { ioWith } from '../../framework/context.ts';
import { CommandError, usageError } from '../../framework/error.ts';
import { option } from '../../framework/options/option.ts';
import { collect } from '../../framework/options/values.ts';
import { warn } from '../../framework/warnings.ts';
import type { ReadyJson } from '../cluster/print.ts';
import { type ComposeContext, nodesOf } from './context.ts';
import {
  addressInContainer,
  checkOwnBrokers,
  clusterOfZooKeeper,
  firstBrokerIn,
  rewriteArgsForHost,
  splitOptions,
  usesZooKeeper,
} from './exec-addresses.ts';
import { credentialsOf } from './exec-credentials.ts';
import type { ShellOptions } from './exec-shell.ts';
import { mayDestroy, toolOf } from './exec-tool.ts';
import { containerVariables, environmentAtUp } from './exec-variables.ts';
import { toHostAddress } from './project.ts';
import { defineSubcommand } from './subcommand.ts';

const IGNORED_OPTIONS = '-i, --interactive | -t, --tty | -T, --no-TTY | -d, --detach | -u, --user <user>';

interface ExecOptions extends ShellOptions {
  /**
   * The tool's working directory. A shell's tool wrappers resolve the project in the directory where the shell was
   * opened, then run in this one.
   */
  readonly toolDirectory?: string;
  readonly env?: readonly string[];
}

const execOptions = () => [
  option('-w, --workdir <dir>', 'First directory of a shell, such as /opt/kafka/bin'),
  option('-e, --env <name=value>', 'Variable for a script or a shell; repeatable', collect),
  option('--tool-directory <dir>'),
];

export const exec = defineSubcommand<ExecOptions>({
  name: 'exec',
  summary: 'Run a Kafka tool or a shell as if in the container of a service',
  description:
    'The output and the exit code are those of the tool. On a terminal, sh or bash opens a shell on this machine, whose Kafka tools take the addresses of the compose file.',
  arguments: { '<service>': 'Service name', '<command...>': 'The tool with its arguments, or sh' },
  options: execOptions,
  ignoredOptions: `${IGNORED_OPTIONS} | --privileged | --index <n>`,
  examples: {
    'ottla compose exec kafka kafka-topics --bootstrap-server kafka:29092 --list': 'List the topics',
    'ottla compose exec kafka sh': 'Open a shell with the tools',
  },
  configure: (command) => command.passThroughOptions(),
  run: async (context, [service = '', ...command], options) => ({
    exitCode: await runCommand(context, service, command, options),
  }),
});

export const run = defineSubcommand<ExecOptions, ReadyJson>({
  name: 'run',
  summary: 'Create the topics of an init service, or run a Kafka tool like exec',
  arguments: { '<service>': 'Service name', '[command...]': 'A tool with its arguments' },
  options: execOptions,
  ignoredOptions:
    `${IGNORED_OPTIONS} | --rm | --no-deps | --build | -P | --name <name> | -v, --volume <volume> | -p, --publish <port> | ` +
    '--remove-orphans | --quiet-pull | --use-aliases',
  examples: { 'ottla compose run init-kafka': 'Create the topics of a service again' },
  configure: (command) => command.passThroughOptions(),
  async run(context, [service = '', ...command], options) {
    if (command.length > 0)
      return { exitCode: await runCommand(context, service, command, { ...options, isNewContainer: true }) };
    return (await import('./start-project.ts')).up(context, [service], { detach: true, mustRun: true });
  },
});

/**
 * Runs a Kafka tool, or a shell with the tools, as if in the container of a service. The tools are ottla's
 * implementations, and addresses from the compose file are translated to host addresses. Resolves to the exit code.
 */
async function runCommand(
  context: ComposeContext,
  service: string,
  command: readonly string[],
  options: ExecOptions,
): Promise<number> {
  const clusters = context.project.clusters();
  const [node] = nodesOf(context, [service]);
  const io = ioWith(context.io, { cwd: options.toolDirectory ?? context.io.cwd });
  const isShell = isInteractiveShell(command);
  const container = context.file?.services.find(({ name }) => name === service);
  const environment =
    container && (options.isNewContainer ? container.environment : environmentAtUp(container, clusters));
  const variables = containerVariables(environment, options.env ?? [], io.env);
  const tool = toolOf(command, variables, service);
  for (const name of tool?.emptyVariables ?? [])
    warn(io, `$${name} counts as empty, because ${service} does not set it`);
  const example = `kafka-topics --bootstrap-server ${shellWord(addressInContainer(clusters, service))} --list`;
  // A piped script is written for a container, and must not run on this machine.
  if (tool === undefined && !(isShell && io.terminal.stdin && io.terminal.stdout)) {
    const hint = hintText`${isShell ? 'A shell needs a terminal. ' : ''}Run one Kafka tool at a time: [[ottla compose exec ${shellWord(service)} ${example}]]`;
    throw usageError(`there is no container to run ${JSON.stringify(command.join(' '))} in`, hint);
  }
  if (tool?.name.endsWith('console-producer') && redirectsInput(command))
    throw usageError(
      'there is no container to run the pipe or redirection of this script in',
      hintText`Pipe from outside: [[seq 3 | ottla compose exec -T ${shellWord(service)} ${tool.name} ...]]`,
    );
  const running = clusters.find(({ cluster }) => cluster.runningIds().length > 0);
  if (running === undefined)
    throw new CommandError('INSTANCE_ERROR', 'no broker is running', { hint: hintText`Run [[ottla compose up -d]]` });
  const local = toHostAddress('localhost', clusters, service);
  const argv = splitOptions(tool?.args ?? []);
  const address = firstBrokerIn(argv);
  const target = address === undefined ? undefined : toHostAddress(address, clusters, service);
  const needsBootstrap = tool !== undefined && address === undefined && usesZooKeeper(tool.name, argv);
  const ofZooKeeper = needsBootstrap ? clusterOfZooKeeper(argv, context, service) : undefined;
  const { cluster } = target ?? ofZooKeeper ?? local ?? running;
  const own =
    ofZooKeeper === undefined || ofZooKeeper.cluster.layout.directory === local?.cluster.layout.directory
      ? local
      : undefined;
  if (!container?.isOnHostNetwork) checkOwnBrokers(argv, context, service, tool !== undefined && mayDestroy(tool));
  const credentials = credentialsOf(argv, {
    context: { ...context, io },
    service,
    cluster,
    isExposed: target?.isExposed ?? true,
  });
  const brokers = credentials.usesOwnConfig
    ? (own?.address ?? cluster.bootstrapServers)
    : (own?.internal ?? launcherServers(cluster.spec));
  const dataDir = options.isNewContainer ? undefined : node?.projectCluster.cluster.layout.dataDir(node.id);
  const env = {
    ...io.env,
    ...execScopeVariables(dataDir),
    OTTLA_BOOTSTRAP_SERVERS: brokers,
    OTTLA_COMMAND_CONFIG: credentials.commandConfig,
  };
  await Promise.all([io.stdout.drained(), io.stderr.drained()]);
  if (tool === undefined)
    return (await import('./exec-shell.ts')).openShell(
      { service, options, example, env, variables: variables.values },
      io,
    );
  const { program, args: baseArgs } = ottlaCommand();
  // ottla runs no ZooKeeper, so a command that only has a ZooKeeper address also gets --bootstrap-server.
  const bootstrapArgs = needsBootstrap ? ['--bootstrap-server', brokers] : [];
  const args = [...baseArgs, ...bootstrapArgs, tool.name, ...rewriteArgsForHost(credentials, context, service)];
  const child = startCommand(program, args, { cwd: io.cwd, env });
  const release = io.onInterrupt((signal) => child.forward(signal, io.terminal.stdin), 'the command to end');
  return child.exitCode.finally(release).finally(credentials.remove);
}

function isInteractiveShell([name = '', ...flags]: readonly string[]): boolean {
  return /^(?:ba|a|da|z)?sh$/.test(basename(name)) && flags.every((flag) => /^(?:-[il]+|--login)$/.test(flag));
}

/** True if an `sh -c` script redirects the tool's input. That cannot work, because only the tool itself is run. */
function redirectsInput([name = '', ...args]: readonly string[]): boolean {
  const unquoted = args.join(' ').replaceAll(/\\.|'[^']*'|"(?:\\.|[^"\\])*"|\|\|/gs, '');
  return isInteractiveShell([name]) && /<|\|.*console-producer/s.test(unquoted);
}
