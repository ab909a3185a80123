/** Starts the node of `kafka-server-start`, which also takes the options of `ottla serve`. */
import { join } from 'node:path';
import { CommanderError } from 'commander';
import { hintText } from '../../../common/base/text/hint.ts';
import { launchDaemon } from '../../../instances/lifecycle/start-broker.ts';
import type { ServeOptions } from '../../../instances/options/broker-options.ts';
import { type CommandContext, ioWith } from '../../framework/context.ts';
import { createLifecycleContext } from '../../instances/lifecycle-context.ts';
import { ZOOKEEPER_NOTE, ZOOKEEPER_REPLACEMENT_TEXT } from '../../ottla/serve/announcement.ts';
import { serverLogDirectory } from '../../ottla/serve/broker-log.ts';
import { command as serve } from '../../ottla/serve/command.ts';
import { start } from '../../ottla/serve/start.ts';
import { checkCommandLine } from '../../runner/command-line-checks.ts';
import { CommandParser } from '../../runner/parser.ts';
import { reportError } from '../../runner/run-command.ts';

const START_TIMEOUT_MS = 60_000;

/**
 * Kafka's script returns at once; this one waits for the startup result. It prints only on stderr, because Kafka's
 * stdout is empty.
 */
async function startDaemon(options: ServeOptions, io: CommandContext): Promise<number> {
  const context = createLifecycleContext(io, io.name);
  const directory = serverLogDirectory(io);
  const logPath = directory && join(directory, options.isZooKeeper ? 'zookeeper.out' : 'kafkaServer.out');
  const { name, launch } = await launchDaemon(options, logPath, context);
  // A node that waits for other nodes does not hold the script up, because the same script may start them next.
  const state = await launch.waitForState(START_TIMEOUT_MS);
  launch.disconnect();
  if (state === 'exited') await reportError(io, launch.error());
  const { ready, wrongAddress = [] } = launch.announcement ?? {};
  for (const message of launch.messages.concat(wrongAddress)) context.report(message);
  if (state !== 'exited') {
    const notReady =
      state === 'waiting'
        ? 'the node runs, and waits for its controllers; a broker gives up after a minute'
        : 'the node is still starting';
    const subject = options.isZooKeeper ? ZOOKEEPER_REPLACEMENT_TEXT : `node ${ready?.nodeId} is`;
    const text = ready === undefined ? notReady : `${subject} ready on ${ready.bootstrapServers}`;
    const stopHint = options.isZooKeeper
      ? hintText`${ZOOKEEPER_NOTE}\nTo stop it (process ${String(launch.pid)}): [[zookeeper-server-stop]]`
      : hintText`To stop it (process ${String(launch.pid)}), run: [[ottla stop ${name}]]. To stop all nodes: [[kafka-server-stop]]`;
    io.stderr.write(hintText`${io.name}: ${text}\n${stopHint}\n`);
  }
  io.stderr.write(`Its log: ${launch.logPath}\n`);
  return state === 'exited' ? 1 : 0;
}

/** Returns the exit code. */
export async function startNode(
  argv: readonly string[],
  isDaemon: boolean,
  io: CommandContext,
  script: Pick<ServeOptions, 'isServerScript' | 'isZooKeeper'> = { isServerScript: true },
): Promise<number> {
  const parser = new CommandParser(serve.name);
  new CommandParser('ottla').addCommand(parser);
  await parser.apply(serve, io);
  const context = () =>
    ioWith(io, { name: io.calledAs, output: isDaemon ? 'text' : parser.outputFormat, jsonStyle: 'lines' });
  try {
    checkCommandLine(parser.parse(argv, { from: 'user' }), argv, io);
    return await (isDaemon ? startDaemon : start)({ ...parser.opts(), ...script }, context());
  } catch (error) {
    // Commander has printed help.
    return error instanceof CommanderError ? error.exitCode : reportError(context(), error);
  }
}
