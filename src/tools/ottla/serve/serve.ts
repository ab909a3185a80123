import { tmpdir } from 'node:os';
import { setFlagsFromString } from 'node:v8';
import { logDate } from '../../../base/java/log-date.ts';
import { KafkaError } from '../../../base/kafka-error.ts';
import type { Logger } from '../../../base/logger.ts';
import { FileInUseError } from '../../../base/system/files/file-lock.ts';
import { ephemeralFileSystem, nodeFileSystem } from '../../../base/system/files/file-system.ts';
import { DATA_DIR_FILES, removeOwnFiles } from '../../../base/system/files/safe-removal.ts';
import { makeBrokerFolder, TEMPORARY_FOLDER_VARIABLE } from '../../../base/system/files/temporary-folder.ts';
import { warnOfMissingNatives } from '../../../base/system/native-packages.ts';
import { acceptStopRequests, stopWithParent } from '../../../base/system/processes/signals.ts';
import { isTextError } from '../../../base/text/decode.ts';
import { safeLine, safeText } from '../../../base/text/escape.ts';
import { BrokerServer } from '../../../broker/broker-server.ts';
import { isBrokerProperty } from '../../../configs/config-tables.ts';
import { protectionWarning } from '../../../node/security/prepare.ts';
import { userChangesIn } from '../../../security/setup/user-changes.ts';
import { announceFlagsChange } from '../../flags-change.ts';
import { systemFailure, systemFailureOf } from '../../shared/options/ottla-command.ts';
import { parseTopicSpec, type TopicSpec } from '../../shared/options/topic-spec.ts';
import { ToolExit, type ToolIo } from '../../shared/tool.ts';
import { announce } from './announcement.ts';
import { FaultFile } from './fault-file.ts';
import { ServedPage } from './page.ts';
import { brokerProperties, type ServeOptions } from './properties.ts';
import { securityOf } from './security.ts';
import { withAllLevels } from './verbose.ts';

/** Describes an error and its remedy in one line. */
function failure(error: unknown): string {
  if (isTextError(error)) return systemFailureOf(error) ?? error.message;
  if (!(error instanceof KafkaError) && !(error instanceof RangeError)) {
    const code = (error as NodeJS.ErrnoException).code;
    if (code !== undefined) return systemFailure(error as NodeJS.ErrnoException);
    return error instanceof Error ? (error.stack ?? error.message) : String(error);
  }
  if ((error.cause as NodeJS.ErrnoException | undefined)?.code === 'EADDRINUSE') {
    return `${error.message}; a broker may run there already. --port 0 takes any free port`;
  }
  const isInUse = error.cause instanceof FileInUseError;
  return isInUse ? `${error.message} For another broker use --ephemeral or --data-dir DIR.` : error.message;
}

function report(message: string, { logTimes }: ServeOptions, io: ToolIo): void {
  const prefix = logTimes === true ? `[${logDate(io.clock.nowMs())}]` : 'ottla:';
  // Only a stack or a failure of the start has several lines. The others are indented, so none looks like a new entry.
  io.stderr.write(`${prefix} ${safeText(message).replaceAll(/\n(?=\S)/g, '\n  ')}\n`);
}

function brokerLogger(options: ServeOptions, io: ToolIo): Logger {
  return {
    info: () => {},
    warn: (message) => report(safeLine(message), options, io),
    error: (message, cause) =>
      report(safeLine(message) + (cause === undefined ? '' : `: ${failure(cause)}`), options, io),
  };
}

interface TemporaryDir {
  readonly path: string;
  /** The broker on the folder. Its files are closed first, because Windows removes no folder with an open file. */
  broker?: BrokerServer;
  remove(): void;
}

/** Creates a temporary folder that is removed at the end of the process. Throws KafkaError KAFKA_STORAGE_ERROR. */
function makeTemporaryDir(): TemporaryDir {
  let path: string;
  try {
    path = makeBrokerFolder();
  } catch (error) {
    const why = systemFailure({ ...(error as NodeJS.ErrnoException), path: tmpdir(), message: String(error) });
    throw new KafkaError(
      'KAFKA_STORAGE_ERROR',
      `the temporary folder cannot be created (see ${TEMPORARY_FOLDER_VARIABLE}): ${why}`,
    );
  }
  const remove = (): void => {
    process.off('exit', remove);
    temporary.broker?.abandon();
    removeOwnFiles(nodeFileSystem, path, DATA_DIR_FILES);
  };
  const temporary: TemporaryDir = { path, remove };
  process.on('exit', remove);
  return temporary;
}

/** Runs a broker until it is interrupted. Returns the exit code: 0 after a clean stop, 1 when the broker cannot run. */
export async function serve(options: ServeOptions, io: ToolIo): Promise<number> {
  if (options.ephemeral === true && options.dataDir !== undefined) {
    io.stderr.write('ottla: --ephemeral keeps no data, so it cannot be used with --data-dir\n');
    return 1;
  }
  let temporary: TemporaryDir | undefined;
  try {
    if (options.ephemeral === true) temporary = makeTemporaryDir();
    return await runBroker(options, temporary, io);
  } catch (error) {
    if (error instanceof ToolExit) throw error;
    report(failure(error), options, io);
    return 1;
  } finally {
    temporary?.remove();
  }
}

function environmentOf(options: ServeOptions, logger: Logger, io: ToolIo) {
  return {
    logger: withAllLevels(logger, io),
    logLevel: options.verbose === true ? 'DEBUG' : 'WARN',
    clock: io.clock,
    random: io.random,
    fileSystem: options.ephemeral === true ? ephemeralFileSystem : nodeFileSystem,
    controllerAddresses: options.controllersAt ?? [],
  };
}

async function runBroker(options: ServeOptions, temporary: TemporaryDir | undefined, io: ToolIo): Promise<number> {
  const topics: TopicSpec[] = options.topic.map(parseTopicSpec);
  const { properties, hasListeners } = brokerProperties(options, temporary?.path, io);
  const logger = brokerLogger(options, io);
  for (const name of properties.keys()) {
    if (!isBrokerProperty(name)) logger.warn(`the property ${name} is not known to Kafka 4.4 and has no effect`);
  }
  warnOfMissingNatives(logger);
  const secured = await securityOf(options, properties, hasListeners, io);
  if (options.exitWithParent === true) stopWithParent(io.clock);
  let exitCode = 0;
  let finish = (): void => {};
  const finished = new Promise<void>((resolve) => {
    finish = resolve;
  });
  const fatal = (): void => {
    exitCode = 1;
    finish();
  };
  let faults: FaultFile | undefined;
  let page: ServedPage | undefined;
  let opened: BrokerServer | undefined;
  const stop = (): void => {
    finish();
    // A broker that is still starting may wait for a quorum forever.
    void opened?.close();
  };
  const unhook = io.onInterrupt(stop, 'the broker to stop cleanly');
  const endStopRequests = acceptStopRequests(io.clock);
  // A file as stdin only ends, and a broken pipe only closes.
  if (options.untilStdinEnds === true) io.stdin.once('end', stop).once('close', stop).resume();
  const onOpened = (server: BrokerServer): void => {
    opened = server;
    if (temporary !== undefined) temporary.broker = server;
    if (options.page !== false) page = new ServedPage(server, options, server.logger, io);
    const { faults: path } = options;
    if (path !== undefined) faults = FaultFile.watch(path, io.clock, (nodeIds) => server.cutOffFrom(nodeIds));
  };
  try {
    const broker = await BrokerServer.start({
      properties,
      ...secured?.options,
      userChanges: secured?.options.userChanges ?? userChangesIn(io.env),
      clusterId: options.clusterId,
      directoryId: options.directoryId,
      initialControllers: options.initialControllers,
      topics,
      javaOptions: io.env['KAFKA_OPTS'],
      environment: environmentOf(options, logger, io),
      onFatal: fatal,
      onOpened,
    });
    try {
      const warning = protectionWarning(broker, secured);
      await page?.openRegistryPorts();
      await announce(broker, { page, access: secured?.accessOf(broker) }, options, io);
      // The warning comes last, where the user looks.
      if (warning !== undefined) broker.logger.warn(warning);
    } catch (error) {
      await broker.close();
      throw error;
    }
    compileSooner();
    await finished;
    page?.close();
    await broker.close();
    // A new line is needed, because the terminal shows ^C on the present one.
    if (options.output === 'text') io.stderr.write(`${io.terminal.stderr ? '\n' : ''}ottla: the broker has stopped\n`);
  } catch (error) {
    if (!(error instanceof KafkaError) || error.errorName !== 'SHUTDOWN_IN_PROGRESS') throw error;
  } finally {
    unhook();
    endStopRequests();
    faults?.stop();
    // The open stdin would keep the process alive.
    if (options.untilStdinEnds === true) io.stdin.destroy();
  }
  return exitCode;
}

/**
 * Makes V8 optimize hot functions earlier. Reading 1 GB takes only a thousand fetches, which is too few for V8's default. Only
 * Node.js 20 needs this; later versions have an additional compiler. It is called after the start, because compiling would slow
 * the start down.
 */
function compileSooner(): void {
  if (!process.versions.v8.startsWith('11.')) return;
  announceFlagsChange();
  setFlagsFromString('--interrupt-budget=30000');
}
