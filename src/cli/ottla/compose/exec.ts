import { posix } from 'node:path';
import { Readable } from 'node:stream';
import { shellWord } from '../../../common/base/system/shell-word.ts';
import { decodeText } from '../../../common/base/text/decode.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { ContainerFiles } from '../../../local/compose/container/container-files.ts';
import { startDirectoryOf } from '../../../local/compose/script/image.ts';
import { isShell as isShellProgram, toolOfCommand } from '../../../local/compose/script/tools.ts';
import { type CommandContext, ioWith } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import { option } from '../../framework/options/option.ts';
import { collect } from '../../framework/options/values.ts';
import type { ReadyJson } from '../cluster/print.ts';
import type { ComposeContext } from './context.ts';
import { addressInContainer, isListening } from './exec-addresses.ts';
import { type OpenContainer, withContainer } from './exec-container.ts';
import { ToolFiles } from './exec-files.ts';
import type { ShellOptions } from './exec-shell.ts';
import { invocationOf, runTool } from './exec-tool.ts';
import { containerVariables, environmentAtUp, environmentNamesAtUp } from './exec-variables.ts';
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
  option('-w, --workdir <dir>', 'First directory of a script or a shell, such as /opt/kafka/bin'),
  option('-e, --env <name=value>', 'Variable for a script or a shell; repeatable', collect),
  option('--tool-directory <dir>'),
];

export const exec = defineSubcommand<ExecOptions>({
  name: 'exec',
  summary: 'Run a Kafka tool, a script or a shell as if in the container of a service',
  description:
    'The output and the exit code are those of the tool. A script runs in a built-in bash, which sees only the mounts and files of the container. On a terminal, sh or bash opens a shell on this machine, whose Kafka tools take the addresses of the compose file.',
  arguments: { '<service>': 'Service name', '<command...>': 'A tool with its arguments, sh -c SCRIPT, or sh' },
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
  options: () => [
    ...execOptions(),
    option('-v, --volume <volume>', 'Mount a directory, file or volume; repeatable', collect),
  ],
  ignoredOptions:
    `${IGNORED_OPTIONS} | --rm | --no-deps | --build | -P | --name <name> | -p, --publish <port> | ` +
    '--remove-orphans | --quiet-pull | --use-aliases',
  examples: { 'ottla compose run init-kafka': 'Create the topics of a service again' },
  configure: (command) => command.passThroughOptions(),
  async run(context, [service = '', ...command], options) {
    if (command.length > 0)
      return { exitCode: await runCommand(context, service, command, { ...options, isNewContainer: true }) };
    return (await import('./start-project.ts')).up(context, [service], {
      detach: true,
      mustRun: true,
      volume: options.volume,
    });
  },
});

/**
 * Runs a Kafka tool, a script or a shell, as if in the container of a service. The tools are ottla's
 * implementations, and addresses from the compose file are translated to host addresses. Resolves to the exit code.
 */
function runCommand(
  context: ComposeContext,
  service: string,
  command: readonly string[],
  options: ExecOptions,
): Promise<number> {
  return withContainer(context, service, options, (opened) => runIn(opened, context, service, command, options));
}

async function runIn(
  { mounts, store, hasDoubtfulMounts, ...settings }: OpenContainer,
  context: ComposeContext,
  service: string,
  command: readonly string[],
  options: ExecOptions,
): Promise<number> {
  const clusters = context.project.clusters();
  const io = ioWith(context.io, { cwd: options.toolDirectory ?? context.io.cwd });
  const isShell = isInteractiveShell(command);
  const container = context.file?.services.find(({ name }) => name === service);
  const environment =
    container && (options.isNewContainer ? container.environment : environmentAtUp(container, clusters));
  // After an error in an env file, variables count as empty, which stops only calls that delete or alter.
  const isUnknown = container?.hasUnknownVariables === true;
  const isInInvalidLine = isUnknown ? (): boolean => true : container?.isInInvalidLine;
  const names = environmentNamesAtUp(service, clusters)?.concat(Object.keys(container?.environment ?? {}));
  const variables = containerVariables(environment && isUnknown ? {} : environment, options.env ?? [], io.env, names);
  const example = `kafka-topics --bootstrap-server ${shellWord(addressInContainer(clusters, service))} --list`;
  const noContainer = (): Error =>
    usageError(
      `there is no container to run ${JSON.stringify(command.join(' '))} in`,
      hintText`${isShell ? 'A shell needs a terminal. ' : ''}Run a script with sh -c, or a Kafka tool: [[ottla compose exec ${shellWord(service)} ${example}]]`,
    );
  const target = { context: { ...context, io }, service, isNewContainer: options.isNewContainer === true };
  const { image, hostName } = settings;
  const workingDirectory = options.workdir ? posix.resolve('/', options.workdir) : settings.workingDirectory;
  const files = new ContainerFiles(mounts, { store });
  const toolFiles = new ToolFiles({
    files,
    cwd: options.toolDirectory ? undefined : (workingDirectory ?? '/'),
    otherCwd: startDirectoryOf({ image, workingDirectory }),
    hostCwd: io.cwd,
  });
  const tool = toolOfCommand(command, files, workingDirectory);
  if (tool !== undefined) return (await runTool(target, tool, toolFiles)).code;
  // The interactive shell runs on this machine, so a piped script goes to the interpreter.
  const piped = isShell && !io.terminal.stdin ? await pipedScript(io) : undefined;
  if (isShell && !piped && !(io.terminal.stdin && io.terminal.stdout)) throw noContainer();
  const { env } = invocationOf(target, undefined, toolFiles);
  await Promise.all([io.stdout.drained(), io.stderr.drained()]);
  const isDoubtful = await hasDoubtfulMounts();
  const shellMounts = mounts.map((mount) => (isDoubtful && mount.isExternal ? { ...mount, isReadOnly: true } : mount));
  if (isShell && !piped)
    return (await import('./exec-shell.ts')).openShell(
      { service, options, example, env, variables: variables.values, mounts: shellMounts, store },
      io,
    );
  return (await import('./exec-script.ts')).runExecScript({
    io: piped ? ioWith(io, { stdin: piped }) : io,
    isTerminal: io.terminal.stdin,
    command,
    variables,
    noContainer,
    store,
    hasDoubtfulMounts: isDoubtful,
    service: { name: service, image, mounts, hostName, workingDirectory, isInInvalidLine },
    isListening: (address) => isListening(address, context, service),
    runTool: (...args) => runTool(target, ...args),
  });
}

async function pipedScript(io: CommandContext): Promise<Readable | undefined> {
  const { ScriptInput } = await import('./exec-input.ts');
  const script = decodeText(await new ScriptInput(io).read('all'), { name: 'stdin', invalidUtf8: 'latin1' });
  return script === '' ? undefined : Readable.from(script.replaceAll('\r\n', '\n'));
}

function isInteractiveShell([name = '', ...flags]: readonly string[]): boolean {
  return isShellProgram(name) && flags.every((flag) => /^(?:-[il]+|--login)$/.test(flag));
}
