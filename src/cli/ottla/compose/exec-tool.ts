/** Runs one of ottla's Kafka tools as if in the container of a service. */
import { pipeline, Readable } from 'node:stream';
import { startCommand } from '../../../common/base/system/processes/user-command.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { ottlaCommand } from '../../../local/cluster/processes/ottla-command.ts';
import { launcherServers } from '../../../local/cluster/security/access.ts';
import { MAX_BUFFER_BYTES } from '../../../local/compose/container/container-files.ts';
import { execScopeVariables } from '../../../local/compose/exec-scope.ts';
import type { FileStreams, Result, Routes } from '../../../local/compose/script/call.ts';
import { mayDestroy, type ToolCall } from '../../../local/compose/script/tools.ts';
import { CommandError } from '../../framework/error.ts';
import { type ComposeContext, nodesOf } from './context.ts';
import {
  checkOwnBrokers,
  clusterOfZooKeeper,
  firstBrokerIn,
  rewriteArgsForHost,
  splitOptions,
  usesZooKeeper,
} from './exec-addresses.ts';
import { credentialsOf } from './exec-credentials.ts';
import type { ToolFiles } from './exec-files.ts';
import { toHostAddress } from './project.ts';

interface ExecContainer {
  readonly context: ComposeContext;
  readonly service: string;
  readonly isNewContainer: boolean;
}

/** By default, a tool has the streams of this process. */
export interface ToolStreams {
  readonly routes?: Routes;
  readonly stdin?: Buffer | Readable | undefined;
  /** These take the output as it comes, instead of the result. */
  readonly sinks?: Omit<FileStreams, 'stdin'> | undefined;
  readonly deadline?: AbortSignal | undefined;
}

export interface ToolResult extends Result {
  readonly isInterrupted?: boolean;
}

const STDIO = { stdin: 'ignore', stdout: 1, stderr: 2, pipe: 'pipe', file: 'pipe', null: 'ignore' } as const;

/** The variables and the arguments of `ottla` with which a tool reaches the cluster that it names. */
export function invocationOf(
  { context, service, isNewContainer }: ExecContainer,
  tool: ToolCall | undefined,
  files: ToolFiles,
): { env: NodeJS.ProcessEnv; args: string[] } {
  const { io } = context;
  const clusters = context.project.clusters();
  const [node] = nodesOf(context, [service]);
  const container = context.file?.services.find(({ name }) => name === service);
  const running = clusters.find(({ cluster }) => cluster.runningIds().length > 0);
  if (running === undefined)
    throw new CommandError('INSTANCE_ERROR', 'no broker is running', { hint: hintText`Run: [[ottla compose up -d]]` });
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
  const credentials = credentialsOf(files.translateArgs(argv), {
    io,
    files,
    cluster,
    isExposed: target?.isExposed ?? true,
  });
  const brokers = credentials.usesOwnConfig
    ? (own?.address ?? cluster.bootstrapServers)
    : (own?.internal ?? launcherServers(cluster.spec));
  const dataDir = isNewContainer ? undefined : node?.projectCluster.cluster.layout.dataDir(node.id);
  const env = {
    ...io.env,
    ...execScopeVariables(dataDir),
    OTTLA_BOOTSTRAP_SERVERS: brokers,
    OTTLA_COMMAND_CONFIG: credentials.commandConfig,
  };
  // ottla runs no ZooKeeper, so a command that only has a ZooKeeper address also gets --bootstrap-server.
  const bootstrapArgs = needsBootstrap ? ['--bootstrap-server', brokers] : [];
  return { env, args: tool ? [...bootstrapArgs, tool.name, ...rewriteArgsForHost(credentials, context, service)] : [] };
}

async function collect(
  stream: Readable | null | undefined,
  { name }: ToolCall,
  sink: FileStreams['stdout'],
): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of stream ?? []) {
    sink?.(chunk);
    if (sink) continue;
    chunks.push(chunk);
    size += chunk.length;
    if (size > MAX_BUFFER_BYTES)
      throw new CommandError(
        'FAILED',
        `the output of ${name} exceeds the ${MAX_BUFFER_BYTES >> 20} MiB that a script can buffer`,
        {
          hint: 'Redirect the tool itself to a file, or put the pipe outside the script.',
        },
      );
  }
  return Buffer.concat(chunks);
}

/** Removes the temporary files of `files` at the end. */
export async function runTool(
  container: ExecContainer,
  tool: ToolCall,
  files: ToolFiles,
  { routes, stdin, sinks, deadline }: ToolStreams = {},
): Promise<ToolResult> {
  const { io } = container.context;
  try {
    const { env, args } = invocationOf(container, tool, files);
    const { program, args: baseArgs } = ottlaCommand();
    await Promise.all([io.stdout.drained(), io.stderr.drained()]);
    const child = startCommand(program, [...baseArgs, ...args], {
      cwd: files.cwd,
      env,
      stdio: [stdin ? 'pipe' : 0, STDIO[routes?.stdout ?? 'stdout'], STDIO[routes?.stderr ?? 'stderr']],
    });
    // A tool need not read its input.
    if (stdin && child.streams?.stdin) pipeline(Readable.from(stdin), child.streams.stdin, () => {});
    let isInterrupted = false;
    const release = io.onInterrupt((signal) => {
      isInterrupted = true;
      child.forward(signal, io.terminal.stdin);
    }, 'the command to end');
    deadline?.addEventListener('abort', child.terminate);
    const ended = Promise.all([
      child.exitCode,
      collect(child.streams?.stdout, tool, sinks?.stdout),
      collect(child.streams?.stderr, tool, sinks?.stderr),
    ]);
    const [code, stdout, stderr] = await ended.finally(() => {
      release();
      deadline?.removeEventListener('abort', child.terminate);
      child.terminate();
    });
    return { code, stdout, stderr: String(stderr), isInterrupted };
  } finally {
    files.remove();
  }
}
