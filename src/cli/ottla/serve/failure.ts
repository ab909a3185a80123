/** The errors of a broker that cannot run. */
import { tmpdir } from 'node:os';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { FileInUseError } from '../../../common/base/system/files/file-lock.ts';
import { TEMPORARY_DIRECTORY_VARIABLE } from '../../../common/base/system/files/temporary-directory.ts';
import { bindFailureReason } from '../../../common/base/system/listen.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import type { ServeOptions } from '../../../instances/options/broker-options.ts';
import { runningNodes } from '../../../instances/running-nodes.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError } from '../../framework/error.ts';
import { fileErrorMessage, formatErrnoError } from '../../framework/file-errors.ts';

/** The message of an expected error, or the stack of a bug. */
export function causeText(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const isExpected = error instanceof KafkaError || error instanceof RangeError || 'code' in error;
  return fileErrorMessage(error) ?? (isExpected ? error.message : (error.stack ?? error.message));
}

function temporaryDirectoryError(cause: unknown): CommandError {
  const reason = formatErrnoError({ ...(cause as NodeJS.ErrnoException), path: tmpdir(), message: String(cause) });
  const hint = `Set ${TEMPORARY_DIRECTORY_VARIABLE} to a writable directory.`;
  return new CommandError('FILE_ERROR', `cannot write to the temporary directory: ${reason}`, { hint });
}

/** The error for a listener, schema registry or container port that is in use. */
async function portError(error: unknown, options: ServeOptions, io: CommandContext): Promise<CommandError | undefined> {
  const { message, cause } = Object(error) as Error;
  // For the container port, the system error is wrapped one level deeper.
  const inner = (cause as Error | undefined)?.cause;
  const bindError = [cause, inner].find(bindFailureReason) as { port: number } | undefined;
  if (bindError === undefined) return undefined;
  const isRegistryPort = [options.registryPorts, options.openRegistryPorts].some((ports) =>
    ports?.includes(bindError.port),
  );
  const flag = isRegistryPort ? '--schema-registry' : bindError === inner ? '--containers-port' : undefined;
  const isFromConfigFile = options.configFile !== undefined && options.port === undefined;
  const listenerHint = options.isZooKeeper
    ? 'change clientPort in the file'
    : `${isFromConfigFile ? 'change listeners in the file, or ' : ''}use --port 0 for any free port`;
  const { portInUseError } = await import('../../../instances/ports.ts');
  const holderError = portInUseError(
    bindError.port,
    flag === undefined ? listenerHint : `choose another port with ${flag}`,
    io.env,
  );
  const defaultHint = options.isZooKeeper
    ? 'Stop the program on that port, or change clientPort.'
    : 'Use --port 0 for any free port.';
  const hint = flag === undefined ? defaultHint : undefined;
  return new CommandError('PORT_IN_USE', holderError?.message ?? message, holderError?.details ?? { hint });
}

/** Gives an error of the broker its code and hint. */
export async function brokerError(error: unknown, options: ServeOptions, io: CommandContext): Promise<CommandError> {
  const { syscall, path, cause, message } = Object(error) as NodeJS.ErrnoException;
  // Before a temporary directory is created, its parent is searched for abandoned ones.
  if (syscall === 'mkdtemp' || path === tmpdir()) return temporaryDirectoryError(error);
  // The conflicting broker may be running unnoticed in the background.
  const psHint =
    io.terminal.stderr && runningNodes(io.env).length > 0 ? hintText` For the running brokers, run: [[ottla ps]]` : '';
  const portInUse = await portError(error, options, io);
  if (portInUse !== undefined) return portInUse;
  if (cause instanceof FileInUseError)
    return new CommandError('INSTANCE_ERROR', message, {
      hint: hintText`For another broker use --ephemeral or --data-dir DIR.${psHint}`,
    });
  if (error instanceof RangeError) return new CommandError('INVALID_CONFIG', message);
  const classified = await (await import('../../framework/classify-error.ts')).classifyError(error);
  return classified.code === 'FAILED' ? new CommandError('FAILED', causeText(error)) : classified;
}
