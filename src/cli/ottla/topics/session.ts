import { isPattern } from '../../../admin/inspect/wildcard.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import { printResult } from '../../framework/render.ts';
import { warn } from '../../framework/warnings.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';
import type { AdminOptions } from '../admin/options.ts';
import { type AdminSession, requireWritable, withSession } from '../admin/session.ts';
import { listTopics } from './overview.ts';

const LISTING_OPTIONS = new Set(['internal', 'exact', 'subcommand']);

/** Before there were subcommands, `ottla topics delete orders` listed two topics. It still does when both exist. */
function isLegacyListing(args: readonly string[], { initialMetadata, options }: AdminSession): boolean {
  const hasSubcommandOptions = Object.keys(options).some((name) => !LISTING_OPTIONS.has(name));
  return (
    options.subcommand !== 'empty' && !hasSubcommandOptions && args.every((name) => initialMetadata.topics.has(name))
  );
}

function rejectPatterns({ names, io }: AdminSession): void {
  // An argument with `=` is a config, and its value may be `*`.
  const pattern = names.find((arg) => isPattern(arg) && !arg.includes('='));
  if (pattern === undefined) return;
  const hint = hintText`Name each topic. To list those that match: [[${suggestOnTarget(io, io.name, [pattern])}]]`;
  throw usageError(`a change takes no pattern, received ${JSON.stringify(pattern)}`, hint);
}

/** Runs a subcommand, unless the arguments are a list of topics whose first one is named like the subcommand. */
export function withTopics<Options extends AdminOptions, T>(
  args: readonly string[],
  options: Options,
  io: CommandContext,
  action: (session: AdminSession<Options>) => Promise<T>,
): Promise<T | undefined> {
  return withSession(args, options, io, async (session) => {
    const { subcommand: arg = '' } = options;
    if (isLegacyListing([arg, ...args], session)) {
      await printResult(io, await listTopics({ ...session, names: [arg, ...args] }));
      const hint = hintText`To run the subcommand: [[${suggestOnTarget(io, `${io.name} ${arg} -t TOPIC`)}]]`;
      warn(io, hintText`a topic is named "${arg}", so topics were listed and nothing was changed.\n${hint}`);
      return undefined;
    }
    if (io.writes) {
      requireWritable(session, 'change topics');
      rejectPatterns(session);
    }
    return action(session);
  });
}
