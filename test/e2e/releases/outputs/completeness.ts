/** Finds the commands of a release that lack a recorded success or failure. */
import type { Surface } from '../surface.ts';
import { asksForJson, type Recording } from './recording.ts';

/** These always fail without a subcommand. */
const PARENTS = /^ottla (?:cluster|compose|fault|force)$/;
/** These are subcommands of other tools. ottla only declares them to suggest its own. */
const SUGGESTIONS =
  /^ottla (?:topics (?:consume|produce|describe-storage|analyze|add-config|truncate|purge|clear|lag|trim-prefix)|groups (?:offset-delete|delete-offsets|peek))$/;

/** The surface has the commands that the release's own parsers declare, also the hidden ones. */
export function missingCases(surface: Surface, recordings: readonly Recording[]): string[] {
  const commands = surface.names.flatMap((name) => /^flags (ottla .+)/.exec(name)?.[1] ?? []);
  const covered = new Set(
    recordings.map(({ command, code }) => {
      const words = command.replace(' --output json', '').split(' ');
      const name = [3, 2].map((count) => words.slice(0, count).join(' ')).find((start) => commands.includes(start));
      return `${name}: ${code === 0 ? 'success' : 'failure'} as ${asksForJson(command) ? 'JSON' : 'text'}`;
    }),
  );
  return commands
    .filter((name) => !SUGGESTIONS.test(name))
    .flatMap((name) => {
      const outcomes = PARENTS.test(name) ? ['failure'] : ['success', 'failure'];
      const formats = surface.has(`flags ${name}`, '--output=') ? ['text', 'JSON'] : ['text'];
      return outcomes.flatMap((outcome) => formats.map((format) => `${name}: ${outcome} as ${format}`));
    })
    .filter((required) => !covered.has(required));
}
