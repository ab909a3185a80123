/** The lists of docs/reference/old-spellings.md. */
import {
  MAIN_CLASSES,
  OLD_CLASSES,
  OLD_OPTIONS,
  OLD_PACKAGES,
  OLD_SCRIPTS,
  REMOVED_TOOLS,
} from '../../src/tools/kafka/old-spellings/table.ts';
import { code, table } from './markdown.ts';

const list = (names: readonly string[]): string => names.map(code).join(', ');

export const OLD_SPELLING_REGIONS = {
  'old-options': () =>
    table(
      ['option', 'tools', 'today'],
      OLD_OPTIONS.map(({ name, tools, today, subcommand }) => {
        const successor = today === undefined ? subcommand : `--${today}`;
        return [
          code(`--${name}`),
          tools.includes('*') ? 'all that had it' : list(tools.map((tool) => `kafka-${tool}`)),
          successor === undefined ? 'ignored' : code(successor),
        ];
      }),
    ),
  'old-classes': () =>
    table(
      ['option', 'class', 'today'],
      OLD_CLASSES.map(({ options, names, today }) => [
        list(options.map((name) => `--${name}`)),
        list(names),
        code(today),
      ]),
    ),
  'old-scripts': () =>
    table(
      ['script', 'today'],
      Object.entries(OLD_SCRIPTS).map((row) => row.map(code)),
    ),
  'main-classes': () =>
    `${table(
      ['class', 'tool'],
      Object.entries(MAIN_CLASSES).map((row) => row.map(code)),
    )}\n\nEarlier packages:\n${list(OLD_PACKAGES)}.`,
  'removed-tools': () =>
    table(
      ['class', 'script', 'today'],
      REMOVED_TOOLS.map(({ className, script, today }) => [
        code(className),
        script === undefined ? '' : code(script),
        code(today),
      ]),
    ),
};
