/** The errors of a broker that cannot run. */
import { tmpdir } from 'node:os';
import { KafkaError } from '../../../base/kafka-error.ts';
import { FileInUseError } from '../../../base/system/files/file-lock.ts';
import { TEMPORARY_DIRECTORY_VARIABLE } from '../../../base/system/files/temporary-directory.ts';
import { whyPortIsTaken } from '../../../base/system/listen.ts';
import type { ServeOptions } from '../../../instances/options/broker-options.ts';
import { runningNodes } from '../../../instances/running-nodes.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError } from '../../framework/error.ts';
import { systemFailure, systemFailureOf } from '../../framework/system-failure.ts';

/** The message of an expected error, or the stack of a bug. */
export function causeText(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const isExpected = error instanceof KafkaError || error instanceof RangeError || 'code' in error;
  return systemFailureOf(error) ?? (isExpected ? error.message : (error.stack ?? error.message));
}

function temporaryDirectoryError(cause: unknown): CommandError {
  const why = systemFailure({ ...(cause as NodeJS.ErrnoException), path: tmpdir(), message: String(cause) });
  const hint = `Set ${TEMPORARY_DIRECTORY_VARIABLE} to a writable directory.`;
  return new CommandError('FILE_ERROR', `cannot write to the temporary directory: ${why}`, { hint });
}

/** The error for a listener, schema registry or container port that is in use. */
async function portError(error: unknown, options: ServeOptions, io: CommandContext): Promise<CommandError | undefined> {
  const { message, cause } = Object(error) as Error;
  // For the container port, the system error is wrapped one level deeper.
  const inner = (cause as Error | undefined)?.cause;
  const taken = [cause, inner].find(whyPortIsTaken) as { port: number } | undefined;
  if (taken === undefined) return undefined;
  const isOfRegistry = [options.registryPorts, options.openRegistryPorts].some((ports) => ports?.includes(taken.port));
  const flag = isOfRegistry ? '--schema-registry' : taken === inner ? '--containers-port' : undefined;
  const isOfFile = options.configFile !== undefined && options.port === undefined;
  const forListener = options.isZooKeeper
    ? 'change clientPort in the file'
    : `${isOfFile ? 'change listeners in the file, or ' : ''}use --port 0 for any free port`;
  const { heldPortError } = await import('../../../instances/ports.ts');
  const held = heldPortError(taken.port, flag === undefined ? forListener : `choose another port with ${flag}`, io.env);
  const usual = options.isZooKeeper
    ? 'Stop the program on that port, or change clientPort.'
    : 'Use --port 0 for any free port.';
  const hint = flag === undefined ? usual : undefined;
  return new CommandError('PORT_IN_USE', held?.message ?? message, held?.details ?? { hint });
}

/** Gives an error of the broker its code and hint. */
export async function brokerError(error: unknown, options: ServeOptions, io: CommandContext): Promise<CommandError> {
  const { syscall, path, cause, message } = Object(error) as NodeJS.ErrnoException;
  // Before a temporary directory is created, its parent is searched for abandoned ones.
  if (syscall === 'mkdtemp' || path === tmpdir()) return temporaryDirectoryError(error);
  // The conflicting broker may be running unnoticed in the background.
  const ps = io.terminal.stderr && runningNodes(io.env).length > 0 ? ' ottla ps lists the running brokers.' : '';
  const ofPort = await portError(error, options, io);
  if (ofPort !== undefined) return ofPort;
  if (cause instanceof FileInUseError)
    return new CommandError('INSTANCE_ERROR', message, {
      hint: `For another broker use --ephemeral or --data-dir DIR.${ps}`,
    });
  if (error instanceof RangeError) return new CommandError('INVALID_CONFIG', message);
  const classified = await (await import('../../framework/classify-error.ts')).classifyError(error);
  return classified.code === 'FAILED' ? new CommandError('FAILED', causeText(error)) : classified;
}
