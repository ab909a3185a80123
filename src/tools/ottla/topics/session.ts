import { isPattern } from '../../../inspect/wildcard.ts';
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import { printResult } from '../../framework/render.ts';
import { warn } from '../../framework/warnings.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';
import type { AdminOptions } from '../admin/options.ts';
import { type AdminSession, requireWritable, withSession } from '../admin/session.ts';
import { listTopics } from './overview.ts';

const LISTING_OPTIONS = new Set(['internal', 'exact', 'subcommand', 'subcommands']);

/** Before there were subcommands, `ottla topics delete orders` listed two topics. It still does when both exist. */
function meansListing(words: readonly string[], { look, options }: AdminSession): boolean {
  const hasOwnOptions = Object.keys(options).some((name) => !LISTING_OPTIONS.has(name));
  return options.subcommand !== 'empty' && !hasOwnOptions && words.every((name) => look.topics.has(name));
}

function rejectPatterns({ names, io }: AdminSession): void {
  // An argument with `=` is a config, and its value may be `*`.
  const pattern = names.find((word) => isPattern(word) && !word.includes('='));
  if (pattern === undefined) return;
  const hint = `Name each topic. To list those that match: ${suggestOnTarget(io, io.name, [pattern])}`;
  throw usageError(`a change takes no pattern, received ${JSON.stringify(pattern)}`, hint);
}

/** Runs a subcommand, unless the arguments are a list of topics whose first one is named like the subcommand. */
export function withTopics<Options extends AdminOptions, T>(
  args: readonly string[],
  options: Options,
  io: CommandContext,
  work: (session: AdminSession<Options>) => Promise<T>,
): Promise<T | undefined> {
  return withSession(args, options, io, async (session) => {
    const { subcommand: word = '' } = options;
    if (meansListing([word, ...args], session)) {
      await printResult(io, await listTopics({ ...session, names: [word, ...args] }));
      const hint = `To run the subcommand: ${io.name} ${word} -t TOPIC`;
      warn(io, `a topic is named "${word}", so topics were listed and nothing was changed.\n${hint}`);
      return undefined;
    }
    if (io.writes) {
      requireWritable(session, 'change topics');
      rejectPatterns(session);
    }
    return work(session);
  });
}
