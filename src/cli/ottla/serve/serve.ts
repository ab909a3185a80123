import { tmpdir } from 'node:os';
import { isAbsolute } from 'node:path';
import { attempt, messageOf } from '../../../common/base/errors.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { packageVersion } from '../../../common/base/package-version.ts';
import { locateDependencies } from '../../../common/base/system/dependencies.ts';
import { acceptStopRequests, stopWithParent } from '../../../common/base/system/processes/signals.ts';
import { releaseWorkingDirectory } from '../../../common/base/system/processes/working-directory.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintedMessageOf, hintText } from '../../../common/base/text/hint.ts';
import { writeStartSeed } from '../../../instances/lifecycle/start-seed.ts';
import type { ServeOptions } from '../../../instances/options/broker-options.ts';
import { configsOf, readInputs } from '../../../instances/options/broker-options.ts';
import { markSeeding } from '../../../instances/seeding.ts';
import type { StartupInfo } from '../../../instances/startup-info.ts';
import { type StartEvent, sendToLauncher } from '../../../local/cluster/processes/launch.ts';
import { ottlaCommand } from '../../../local/cluster/processes/ottla-command.ts';
import type { NodeOptions, StartedNode } from '../../../node/start-node.ts';
import { hasPendingMarker } from '../../../services/test-api/seeds/store/pending.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError, type ErrorCode } from '../../framework/error.ts';
import { messageWithHint } from '../../framework/render.ts';
import { createLifecycleContext } from '../../instances/lifecycle-context.ts';
import { showOwnStopProgress } from '../../instances/stop-progress.ts';
import { BrokerLog } from './broker-log.ts';
import { brokerError, causeText } from './failure.ts';
import { watchNetworkPartitionFile } from './network-partition-file.ts';
import { nodeOptions, type StartLogger } from './node-options.ts';
import { checkInCluster, startInCluster } from './placement/placement.ts';
import { LocalNodeRegistration } from './registration.ts';

/** Opening stdin takes 2 ms, so it is deferred until a typical broker is ready. */
const STDIN_WATCH_DELAY_MS = 100;

type OnEvent = (event: StartEvent<StartupInfo, ErrorCode>) => void | Promise<void>;

/** Runs a broker until it is interrupted. Throws CommandError when it cannot run; if its output is a log, it returns 1 instead. */
export async function serve(
  options: ServeOptions,
  io: CommandContext,
  onEvent: OnEvent = options.clusterDir === undefined ? () => {} : sendToLauncher,
): Promise<number> {
  const log = new BrokerLog(options, io, (message, subject) => void onEvent({ type: 'message', message, subject }));
  // On a terminal, config warnings are deferred until the broker is open, so that the cause of a failed start is
  // printed first.
  let deferredWarnings: string[] | undefined = io.terminal.stderr ? [] : undefined;
  const onOpen = (): void => {
    for (const message of deferredWarnings ?? []) log.report(message);
    deferredWarnings = undefined;
  };
  const logger: StartLogger = {
    info: (message) => log.info(safeLine(message)),
    warn: (message, subject) =>
      void (deferredWarnings?.push(safeLine(message)) ?? log.report(safeLine(message), subject)),
    error: (message, cause) => log.report(safeLine(message) + (cause === undefined ? '' : `: ${causeText(cause)}`)),
    onPasswordReset: (user) => void onEvent({ type: 'password-reset', user }),
  };
  try {
    const fatal = await runBroker(options, logger, { onOpen, onEvent }, log);
    // A log already ends with the cause.
    if (fatal === undefined || options.logTimes === true) return fatal === undefined ? 0 : 1;
    throw new CommandError('INSTANCE_ERROR', `stopped after a fatal error: ${fatal}`);
  } catch (thrown) {
    const error = await brokerError(thrown, options, io);
    await onEvent({ type: 'failed', code: error.code, message: hintedMessageOf(error), hint: error.details.hint });
    createLifecycleContext(io).reportWithError(deferredWarnings ?? []);
    if (options.logTimes === true) {
      log.report(messageWithHint(error));
      return 1;
    }
    log.append(hintText`${io.name}: ${messageWithHint(error)}\n`);
    throw error;
  } finally {
    log.close();
  }
}

/** Prepares for a long run, during which the package may be reinstalled and the caller's directory may be deleted. */
function detachFromCaller({ broker: { node } }: StartedNode, { logFile }: ServeOptions): void {
  for (const primeCache of [locateDependencies, ottlaCommand, packageVersion]) attempt<unknown>(primeCache);
  const isDaemon = logFile !== undefined;
  if (isDaemon && [...node.logDirs, node.metadataLogDir, logFile, tmpdir()].every(isAbsolute))
    releaseWorkingDirectory();
}

/** Calls `stop` on a signal, and when the parent or stdin ends if the options say so. Returns a function that removes the hooks. */
function onStopRequest(stop: () => void, options: ServeOptions, io: CommandContext): () => void {
  if (options.exitWithParent === true) stopWithParent(io.clock);
  const removeHooks = io.onInterrupt(stop, 'the broker to stop cleanly');
  const stopAcceptingStopRequests = acceptStopRequests(io.clock);
  // A file as stdin emits only 'end', and a broken pipe only 'close'.
  const watchStdin = (): void => void io.stdin.once('end', stop).once('close', stop).resume();
  const stdinTimer = options.untilStdinEnds === true ? io.clock.schedule(STDIN_WATCH_DELAY_MS, watchStdin) : undefined;
  return () => {
    removeHooks();
    stopAcceptingStopRequests();
    stdinTimer?.cancel();
    // The open stdin would keep the process alive.
    if (stdinTimer !== undefined) io.stdin.destroy();
  };
}

/** Returns the message of a fatal error; undefined after a clean stop. */
async function runBroker(
  options: ServeOptions,
  logger: StartLogger,
  { onOpen, onEvent }: { onOpen(): void; onEvent: OnEvent },
  log: BrokerLog,
): Promise<string | undefined> {
  const { io } = log;
  const startedMs = io.clock.nowMs();
  const { values, complete } = await readInputs(options, createLifecycleContext(io));
  const resolvedOptions = { ...complete, configs: configsOf(complete, io) };
  const registration = new LocalNodeRegistration(resolvedOptions, log);
  const { seed } = values;
  const baseOptions = nodeOptions(values, resolvedOptions.configs, logger, io, log.isFileOnly);
  if (seed !== undefined && baseOptions.properties.get('process.roles')?.includes('broker') === false)
    throw new KafkaError('INVALID_CONFIG', '--seed needs a broker, and this node is only a controller');
  if (options.dryRun) return void (await checkInCluster(baseOptions, resolvedOptions, io));
  let fatal: string | undefined;
  let finish = (): void => {};
  const finished = new Promise<void>((resolve) => {
    finish = resolve;
  });
  const onFatal = (cause: unknown): void => {
    fatal = messageOf(cause);
    finish();
  };
  let partitionWatcher: { stop(): void } | undefined;
  let openNode: { close(): Promise<void> } | undefined;
  let endSeeding = (): void => {};
  let isStopping = false;
  const stop = (): void => {
    isStopping = true;
    finish();
    // A broker that is still starting may wait for a quorum forever.
    void openNode?.close();
  };
  const removeHooks = onStopRequest(stop, options, io);
  const needsSeeding = ({ node }: StartedNode['broker']): boolean =>
    seed !== undefined || hasPendingMarker(node.logDirs[0]);
  const prepare: NodeOptions['prepare'] = async (view, target) => {
    if (needsSeeding(view))
      await writeStartSeed(
        await target(),
        { seed, startedMs, stopped: finished },
        { ...createLifecycleContext(io), report: log.report },
      );
    endSeeding();
  };
  const onOpened: NodeOptions['onOpened'] = (node) => {
    openNode = node;
    // An earlier stop request had no node to close. The node begins its start when this callback returns.
    if (isStopping) queueMicrotask(stop);
    io.codeCache?.cover(node.isNew ? 'format' : 'recover');
    onOpen();
    registration.onOpen(node.view);
    if (needsSeeding(node.view)) endSeeding = markSeeding(node.clusterId, io.env);
    // The file through which `ottla cluster` simulates network partitions.
    const { faultsFile: path } = options;
    if (path !== undefined)
      partitionWatcher = watchNetworkPartitionFile(path, io.clock, (nodeIds) => node.isolateFrom(nodeIds));
  };
  const announceReady = async (node: StartedNode): Promise<void> => {
    // The parent may kill this broker as soon as it is ready.
    if (options.untilStdinEnds === true) io.codeCache?.flush();
    else detachFromCaller(node, options);
    await onEvent({ type: 'ready', announcement: await registration.announce(node) });
  };
  try {
    const announceOption = options.launched !== true && { announce: announceReady };
    const name = () => registration.instanceName(baseOptions.http?.clusterDirectory);
    const http = baseOptions.http && { ...baseOptions.http, name };
    const startOptions = { ...baseOptions, http, onFatal, onOpened, prepare, ...announceOption };
    const node = await startInCluster(startOptions, { options: resolvedOptions, logger, io }, (discovery) =>
      registration.setDiscovery(discovery),
    );
    // The launcher shows the warnings up to the ready event, so that comes last.
    if (options.launched === true) await io.stderr.drained().then(() => announceReady(node));
    await finished;
    await showOwnStopProgress(io, node.broker.node.metadataLogDir, node.close());
    if (fatal !== undefined) return fatal;
    registration.onStop();
    // A new line is needed, because the terminal shows ^C on the present one.
    if (io.output === 'text') io.stderr.write(`${io.terminal.stderr ? '\n' : ''}ottla: the broker has stopped\n`);
  } catch (error) {
    if (!(error instanceof KafkaError) || (error.errorName !== 'SHUTDOWN_IN_PROGRESS' && !isStopping)) throw error;
  } finally {
    endSeeding();
    registration.close();
    removeHooks();
    partitionWatcher?.stop();
  }
  return fatal;
}
