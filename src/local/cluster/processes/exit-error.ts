import { existsSync } from 'node:fs';
import { hintedError, hintText, type Message } from '../../../common/base/text/hint.ts';
import { ClusterError, PortError } from '../layout.ts';

/** They are kept beside the errors, because the fields of an error are public. */
const EXITS = new WeakMap<
  object,
  { readonly reason: Message; readonly logPath: string; readonly code: string | undefined }
>();

export function nodeExitError(id: number, cause: Message, logPath: string, code?: string): ClusterError {
  const reason = hintText`node ${id} ended: ${cause}`;
  const error = hintedError(ClusterError, hintText`${reason}\n(its log: ${logPath})`);
  EXITS.set(error, { reason, logPath, code });
  return error;
}

/** True when a probe or a node has found a port in use. */
export function isPortFailure(error: unknown): boolean {
  return error instanceof PortError || EXITS.get(Object(error))?.code === 'PORT_IN_USE';
}

/** The error to throw after the cleanup of a failed start, which may have removed the node with its log. */
export function withoutRemovedLog(error: unknown): unknown {
  const exit = EXITS.get(Object(error));
  return exit === undefined || existsSync(exit.logPath) ? error : hintedError(ClusterError, exit.reason);
}
