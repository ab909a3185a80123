import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { realDirectory } from '../../../common/base/system/files/real-directory.ts';
import { isZooKeeperNode } from '../../../instances/classic-clusters.ts';
import { isAlive } from '../../../instances/instance.ts';
import { localInstances, RUNNING } from '../../../instances/instances.ts';
import { terminateNode } from '../../../instances/lifecycle/stop.ts';
import { isInExecScope } from '../../../local/compose/exec-scope.ts';
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import { scriptHelp } from '../../framework/examples.ts';
import type { Tool } from '../../framework/tool.ts';
import { createLifecycleContext } from '../../instances/lifecycle-context.ts';
import { KAFKA_VERSION } from '../../java/kafka-version.ts';

const EXAMPLES = {
  '': 'Stop all such controllers',
  'zookeeper.properties': 'Stop the one that was started with this file',
};

const HELP = {
  examples: EXAMPLES,
  description:
    'Stops the controllers that zookeeper-server-start started on this machine, and waits until they have ended. Their brokers keep running: stop them first, with kafka-server-stop.',
  usage: 'Usage: zookeeper-server-stop [zookeeper.properties ...]',
};

/** The script of Kafka 3.9 and earlier. It prints that script's text when nothing runs. */
async function run(argv: readonly string[], io: CommandContext): Promise<number> {
  if (argv.includes('--help') || argv.includes('--version')) {
    io.stdout.write(argv.includes('--help') ? scriptHelp(HELP, io) : `${KAFKA_VERSION}\n`);
    return 0;
  }
  // Scripts often repeat the arguments of zookeeper-server-start.
  const args = argv.filter((arg) => arg !== '-daemon');
  const stray = args.find((arg) => arg.startsWith('-') || !(/[./\\]/.test(arg) || existsSync(resolve(io.cwd, arg))));
  if (stray !== undefined)
    throw usageError(
      `unexpected argument ${JSON.stringify(stray)}`,
      'Name a zookeeper.properties, or nothing to stop all.',
    );
  const files = args.map((arg) => realDirectory(resolve(io.cwd, arg)));
  const controllers = localInstances(io.env, RUNNING)
    .flatMap(({ nodes }) => nodes.filter(isAlive))
    .filter(({ entry }) => isInExecScope(entry?.dataDir, io.env))
    .filter(({ entry }) => isZooKeeperNode(entry) && (files.length === 0 || files.includes(entry?.configFile ?? '')));
  if (controllers.length === 0) {
    io.stdout.write('No zookeeper server to stop\n');
    return 1;
  }
  for (const controller of controllers) {
    await terminateNode(controller, 'stop', createLifecycleContext(io));
    if (io.terminal.stderr) io.stderr.write(`Stopped the controller on ${controller.entry?.bootstrapServers}.\n`);
  }
  return 0;
}

export const tool: Tool = {
  name: 'zookeeper-server-stop',
  summary: "Stop the controllers that run in ZooKeeper's place",
  examples: EXAMPLES,
  run,
};
