import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { messageOf } from '../../../common/base/errors.ts';
import { realDirectory } from '../../../common/base/system/files/real-directory.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { isZooKeeperNode } from '../../../instances/classic-clusters.ts';
import type { LocalInstance } from '../../../instances/instance.ts';
import { instanceLabel } from '../../../instances/instance.ts';
import { findInstanceRecord } from '../../../instances/instance-records.ts';
import { RUNNING } from '../../../instances/instances.ts';
import { verifiedNode } from '../../../instances/lifecycle/stop.ts';
import { syncInstances } from '../../../instances/registry.ts';
import { isBrokerProcess, type RunningNode, startedNodes } from '../../../instances/running-nodes.ts';
import { STOP_TIMEOUT_MS, type StopListener, shutDownNode } from '../../../local/cluster/processes/termination.ts';
import { isInComposeExec, isInExecScope } from '../../../local/compose/exec-scope.ts';
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import { scriptHelp } from '../../framework/examples.ts';
import type { Tool } from '../../framework/tool.ts';
import { text } from '../../framework/tool-options/jopt.ts';
import { showStopProgress } from '../../instances/stop-progress.ts';
import { KAFKA_VERSION } from '../../java/kafka-version.ts';
import { findStrayArg, findUnicodeMangledArg, strayArgMessage } from '../../runner/stray-args.ts';
import { JoptError } from '../parsers/jopt-error.ts';
import { tokenize } from '../parsers/jopt-tokens.ts';

const EXAMPLES = {
  'server.properties': 'Stop the node that was started with this file',
  '--node-id=1': 'Stop one node',
  '--process-role=broker': 'Stop all brokers',
};

const HELP = {
  examples: EXAMPLES,
  description:
    'Stops the nodes that ottla and kafka-server-start have started on this machine. Waits until they have ended. ottla stop NAME stops only one.',
  usage: 'Usage: kafka-server-stop [--process-role=<broker|controller>] [--node-id=<id>] [server.properties ...]',
};

const OPTIONS = { 'process-role': text('', ''), 'node-id': text('', '') };

interface NodeFilter {
  readonly role: string | undefined;
  readonly nodeId: string | undefined;
  /** The real paths of properties files. */
  readonly files: readonly string[];
}

/** A node started by ottla 0.5.0 has its config file only in the record of its last start. */
function configFileOf({ configFile, dataDir }: RunningNode, { env }: CommandContext): string | undefined {
  const path = configFile ?? (dataDir && findInstanceRecord(realDirectory(dataDir), env)?.start?.options.configFile);
  return path && realDirectory(path);
}

/** Rejects unknown arguments. Kafka's script ignores them, and so stops all nodes for a misspelt `--node-id`. */
function parseNodeFilter(argv: readonly string[], io: CommandContext): NodeFilter {
  // Scripts often repeat the arguments of kafka-server-start.
  const args = argv.filter((arg) => arg !== '-daemon');
  const reject = (problem: string): never => {
    throw usageError(strayArgMessage(problem));
  };
  try {
    const { options, args: positionals } = tokenize(OPTIONS, args);
    const optionValue = (option: string): string | undefined => options.find(({ name }) => name === option)?.value;
    const absentOptions = Object.keys(OPTIONS).filter((name) => optionValue(name) === undefined);
    const isFile = (arg: string): boolean => /[./\\]/.test(arg) || (arg !== '' && existsSync(resolve(io.cwd, arg)));
    const files = positionals.filter(isFile).map((arg) => realDirectory(resolve(io.cwd, arg)));
    const unexpectedArgs = positionals.filter((arg) => !isFile(arg));
    const [role, nodeId] = [optionValue('process-role'), optionValue('node-id')];
    const strayArgProblem = findStrayArg({
      args,
      unconsumed: nodeId === undefined ? unexpectedArgs : [],
      absentOptions,
    });
    // With --node-id, other arguments are ignored, for backward compatibility. So are the paths of a container.
    return strayArgProblem === undefined
      ? { role, nodeId, files: nodeId === undefined && !isInComposeExec(io.env) ? files : [] }
      : reject(strayArgProblem);
  } catch (error) {
    if (!(error instanceof JoptError)) throw error;
    return reject(findUnicodeMangledArg(args) ?? error.message);
  }
}

/** Like Kafka's script, it never kills. Returns false when the node is still running. */
async function stop(node: RunningNode, io: CommandContext, listener: StopListener): Promise<boolean> {
  try {
    return await shutDownNode(verifiedNode(node), io.clock, listener);
  } catch (error) {
    io.stderr.write(`kafka-server-stop: ${messageOf(error)}\n`);
    return false;
  }
}

/**
 * Lists the stopped nodes. Kafka's script stops every node on the machine, which may be more than the user intended.
 */
function reportStopped(nodes: readonly RunningNode[], instances: readonly LocalInstance[], io: CommandContext): void {
  const nodeInstances = nodes.map(({ pid }) =>
    instances.find((instance) => instance.nodes.some((node) => node.pid === pid)),
  );
  for (const [i, { nodeId, pid }] of nodes.entries()) {
    const owner = nodeInstances[i];
    io.stderr.write(
      `Stopped node ${nodeId} (process ${pid})${owner === undefined ? '' : ` of ${instanceLabel(owner)}`}.\n`,
    );
  }
  if (new Set(nodeInstances).size > 1)
    io.stderr.write(hintText`To stop only one of them: [[ottla stop NAME]]. For the names, run: [[ottla ps]]\n`);
}

/** Kafka's script for stopping nodes. It prints Kafka's text when no node runs. */
async function run(argv: readonly string[], io: CommandContext): Promise<number> {
  if (argv.includes('--help')) {
    io.stdout.write(scriptHelp(HELP, io));
    return 0;
  }
  if (argv.includes('--version')) {
    io.stdout.write(`${KAFKA_VERSION}\n`);
    return 0;
  }
  const { role, nodeId, files } = parseNodeFilter(argv, io);
  const candidates = startedNodes(io.env).filter(
    (node) =>
      (role === undefined || node.roles.includes(role)) &&
      (nodeId ?? String(node.nodeId)) === String(node.nodeId) &&
      isInExecScope(node.dataDir, io.env) &&
      !isZooKeeperNode(node) &&
      isBrokerProcess(node),
  );
  const nodes = candidates.filter((node) => files.length === 0 || files.includes(configFileOf(node, io) ?? ''));
  if (nodes.length === 0) {
    for (const node of candidates) {
      const started = `was started with ${configFileOf(node, io) ?? 'no file'}, not with ${files.join(' or ')}`;
      io.stderr.write(`${io.calledAs}: node ${node.nodeId} (process ${node.pid}) ${safeLine(started)}\n`);
    }
    io.stdout.write('No kafka server to stop\n');
    return 1;
  }
  const instances = syncInstances(io.env, RUNNING);
  const listener = showStopProgress(io);
  const stopped = await Promise.all(nodes.map((node) => stop(node, io, listener)));
  const pids = nodes.filter((_, i) => !stopped[i]).map(({ pid }) => pid);
  if (pids.length > 0) {
    io.stderr.write(
      `kafka-server-stop: still running after ${STOP_TIMEOUT_MS / 1000} s without progress: process ${pids.join(', ')}\n`,
    );
    return 1;
  }
  if (io.terminal.stderr) reportStopped(nodes, instances, io);
  return 0;
}

export const tool: Tool = {
  name: 'kafka-server-stop',
  summary: 'Stop the nodes that run on this machine',
  examples: EXAMPLES,
  run,
};
