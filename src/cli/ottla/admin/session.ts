/** The admin client and parsed arguments of an admin subcommand, such as those of `ottla topics` and `ottla groups`. */

import { type InitialMetadata, readInitialMetadata } from '../../../admin/inspect/unresponsive-brokers.ts';
import { beginSnapshot } from '../../../client/admin/snapshot.ts';
import { getAuthorizedOperations } from '../../../client/diagnostics/authorized-operations.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { readOnlyError, readOnlyProfile } from '../../../client/read-only.ts';
import { joinMessages } from '../../../common/base/text/hint.ts';
import { withTargetAdmin } from '../../connection/ottla-session.ts';
import type { CommandContext } from '../../framework/context.ts';
import type { Target } from '../../framework/target-state.ts';
import { isRemote } from '../../instances/local-http-endpoints.ts';
import type { AdminOptions } from './options.ts';

export interface AdminSession<Options = AdminOptions> {
  readonly admin: KafkaClient;
  readonly target: Target;
  readonly io: CommandContext;
  readonly initialMetadata: InitialMetadata;
  /** The topics or groups on the command line, deduplicated. */
  readonly names: readonly string[];
  readonly options: Options;
  /** True when the user has set default.api.timeout.ms. */
  readonly hasUserTimeout?: boolean;
}

/**
 * Connects and runs `action`. An error's outcome defaults to `refused` (nothing changed), because only `applyChange`
 * modifies the cluster.
 */
export async function withSession<Options extends AdminOptions, T>(
  args: readonly string[],
  options: Options,
  io: CommandContext,
  action: (session: AdminSession<Options>) => Promise<T>,
): Promise<T> {
  if (options.unsupported !== undefined) throw options.unsupported;
  const names = [...new Set([...args, ...(options.names ?? [])])];
  try {
    return await withTargetAdmin(io, async (admin, connection) => {
      if (!io.writes) beginSnapshot(admin, connection.settings);
      const initialMetadata = await readInitialMetadata(admin);
      // Prefetch what every view needs while the other brokers are being connected. A failure surfaces when the view
      // awaits the result.
      if (!io.writes) void Promise.allSettled([getAuthorizedOperations(admin), isRemote(connection.target, admin, io)]);
      const hasUserTimeout = connection.settings.has('default.api.timeout.ms');
      return action({ admin, target: connection.target, io, options, names, initialMetadata, hasUserTimeout });
    });
  } catch (thrown) {
    const error = await (await import('../../framework/classify-error.ts')).classifyError(thrown);
    const { outcome = 'refused', hint = '' } = error.details;
    // An error about one of several items does not say whether the others were changed, except for these two.
    const messageStatesOutcome = ['LEADER_NOT_AVAILABLE', 'NON_EMPTY_GROUP'].includes(error.code);
    const hasMultipleItems = names.filter((arg) => !arg.includes('=')).length > 1;
    const needsOutcomeHint = io.writes && outcome === 'refused' && hasMultipleItems && !messageStatesOutcome;
    throw error.with(
      needsOutcomeHint ? { outcome, hint: joinMessages(['Nothing was changed.', hint], ' ') } : { outcome },
    );
  }
}

/** Rejects a change through a read-only profile before any prompt. */
export function requireWritable({ admin }: AdminSession, change: string): void {
  const profile = readOnlyProfile(admin.config);
  if (profile !== undefined) throw readOnlyError(profile, change);
}

/** Returns an unknown name if the line has no subcommand, because the name may be meant as one. */
export function possibleSubcommand({ options }: AdminSession, name: string | undefined): string | undefined {
  return options.subcommand === undefined ? name : undefined;
}
