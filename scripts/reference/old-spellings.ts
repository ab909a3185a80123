/** The lists of docs/reference/old-spellings.md. */
import {
  LEGACY_CLASSES,
  LEGACY_OPTIONS,
  LEGACY_PACKAGES,
  LEGACY_SCRIPTS,
  MAIN_CLASSES,
  REMOVED_TOOLS,
} from '../../src/cli/kafka/legacy-options/table.ts';
import { code, table } from './markdown.ts';

const list = (names: readonly string[]): string => names.map(code).join(', ');

export const OLD_SPELLING_REGIONS = {
  'old-options': () =>
    table(
      ['option', 'tools', 'replacement'],
      LEGACY_OPTIONS.map(({ name, tools, replacement, subcommand }) => {
        const successor = replacement === undefined ? subcommand : `--${replacement}`;
        return [
          code(`--${name}`),
          tools.includes('*') ? 'every tool that had this option' : list(tools.map((tool) => `kafka-${tool}`)),
          successor === undefined ? 'ignored' : code(successor),
        ];
      }),
    ),
  'old-classes': () =>
    table(
      ['option', 'class', 'replacement'],
      LEGACY_CLASSES.map(({ options, names, replacement }) => [
        list(options.map((name) => `--${name}`)),
        list(names),
        code(replacement),
      ]),
    ),
  'old-scripts': () =>
    table(
      ['script', 'replacement'],
      Object.entries(LEGACY_SCRIPTS).map((row) => row.map(code)),
    ),
  'main-classes': () =>
    `${table(
      ['class', 'tool'],
      Object.entries(MAIN_CLASSES).map((row) => row.map(code)),
    )}\n\nEarlier packages:\n${list(LEGACY_PACKAGES)}.`,
  'removed-tools': () =>
    table(
      ['class', 'script', 'replacement'],
      REMOVED_TOOLS.map(({ className, script, replacement }) => [
        code(className),
        script === undefined ? '' : code(script),
        code(replacement),
      ]),
    ),
};
