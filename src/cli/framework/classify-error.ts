/** Maps errors from lower layers to CLI error codes. Loaded only after a command has failed. */

import { InvalidArgumentError } from 'commander';
import { failedWaitOf } from '../../client/waits.ts';
import { causesOf, messageOf } from '../../common/base/errors.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { TextError } from '../../common/base/text/decode.ts';
import { hintedMessageOf } from '../../common/base/text/hint.ts';
import { hasReason, TlsError } from '../../common/network/errors.ts';
import { InstanceError } from '../../instances/error.ts';
import { ClusterError, NotFoundError, PortError } from '../../local/cluster/layout.ts';
import { NAME_MISMATCH_HINT, nameMismatchText } from './authentication-errors.ts';
import { CommandError, type ErrorCode } from './error.ts';
import { fileErrorMessage } from './file-errors.ts';

function isUnreachable(error: unknown): boolean {
  return causesOf(error).some((cause) => hasReason(cause, 'no-broker', 'advertised-unreachable'));
}

function codeOf(error: unknown): ErrorCode {
  if (error instanceof InvalidArgumentError) return 'USAGE_ERROR';
  if (hasReason(error, 'read-only')) return 'READ_ONLY';
  if (hasReason(error, 'other-cluster')) return 'INVALID_TARGET';
  if (isUnreachable(error)) return 'BROKER_UNREACHABLE';
  const fileError = causesOf(error).find((cause) => cause instanceof TextError);
  if (fileError !== undefined)
    return ['missing', 'directory', 'unreadable'].includes(fileError.problem) ? 'FILE_ERROR' : 'INVALID_INPUT';
  if (error instanceof NotFoundError) return 'NOT_FOUND';
  if (error instanceof KafkaError) return error.errorName as ErrorCode;
  if (error instanceof ClusterError) return error instanceof PortError ? 'PORT_IN_USE' : 'INSTANCE_ERROR';
  return fileErrorMessage(error) === undefined ? 'FAILED' : 'FILE_ERROR';
}

/** Adds the cause to the errors for which Kafka's own text names none. */
function explainedError(error: unknown): CommandError | undefined {
  const [code, message] = [codeOf(error), messageOf(error)];
  if (hasReason(error, 'controller-listener'))
    return new CommandError(code, `${message}: the address is a controller's listener, not a broker's`, {
      hint: "Use the port of a broker's listener, usually 9092.",
    });
  if (hasReason(error, 'server-certificate-of-other-host'))
    return new CommandError(code, `${message}: ${nameMismatchText(error)}`, { hint: NAME_MISMATCH_HINT });
  return error instanceof TlsError ? new CommandError(code, `${message}: ${messageOf(error.cause)}`) : undefined;
}

/** Converts any thrown value. Diagnosing the cause of a timeout uses the client, so call this before it is closed. */
export async function classifyError(error: unknown): Promise<CommandError> {
  if (error instanceof CommandError) return error;
  if (error instanceof InstanceError)
    return new CommandError(error.code as ErrorCode, hintedMessageOf(error), error.details);
  if (hasReason(error, 'no-broker'))
    return new CommandError('BROKER_UNREACHABLE', hintedMessageOf(error), { outcome: 'refused' });
  const explained = explainedError(error);
  if (explained !== undefined) return explained;
  const cause =
    failedWaitOf(error) === undefined
      ? error
      : await (await import('../../admin/inspect/problems/cause.ts')).withCause(error);
  return new CommandError(codeOf(cause), fileErrorMessage(cause) ?? hintedMessageOf(cause));
}
