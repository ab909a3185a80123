import { existsSync } from 'node:fs';
import { ClusterError } from '../layout.ts';

/** They are kept beside the errors, because the fields of an error are public. */
const EXITS = new WeakMap<object, { readonly reason: string; readonly logPath: string }>();

export function nodeExitError(id: number, cause: string, logPath: string): ClusterError {
  const reason = `node ${id} ended: ${cause}`;
  const error = new ClusterError(`${reason}\n(its log: ${logPath})`);
  EXITS.set(error, { reason, logPath });
  return error;
}

/** The error to throw after the cleanup of a failed start, which may have removed the node with its log. */
export function withoutRemovedLog(error: unknown): unknown {
  const exit = EXITS.get(Object(error));
  return exit === undefined || existsSync(exit.logPath) ? error : new ClusterError(exit.reason);
}
