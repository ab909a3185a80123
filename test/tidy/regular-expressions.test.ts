/**
 * Goal: no regular expression of src takes time that grows with the square of a run of characters. A client can choose a name of 30,000
 * blanks, and a table pads its cells with as many.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { repository } from '../support/processes.ts';

/** Comments and strings come first, so that their slashes begin nothing. */
const LITERAL =
  /\/\*[\s\S]*?\*\/|\/\/[^\n]*|'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|\/(?<=(?:[=(,:[!&|?>]|return)\s*\/)((?:\\.|\[(?:\\.|[^\]\\\n])*\]|[^/\\\n[])+)\/([a-z]*)/g;
const ATOM = /(\(\?<\w+>|\(\?<?[:=!]|\\[pPu]\{[^}]*\}|\\.|\[(?:\\.|[^\]\\])*\]|.)((?:[*+?]|\{\d+,?\d*\})\??)?/gs;

interface Atom {
  readonly text: string;
  /** The alternatives of a group. */
  readonly choices: Atom[][];
  quantifier: string;
}

function parse(source: string): Atom[][] {
  const root: Atom = { text: '', choices: [[]], quantifier: '' };
  const open = [root];
  for (const [, text = '', quantifier = ''] of source.matchAll(ATOM)) {
    const group = open.at(-1) ?? root;
    if (text === '|') group.choices.push([]);
    else if (text === ')') (open.pop() ?? root).quantifier = quantifier;
    else {
      const atom: Atom = { text, choices: text.startsWith('(') ? [[]] : [], quantifier };
      group.choices.at(-1)?.push(atom);
      if (text.startsWith('(')) open.push(atom);
    }
  }
  return root.choices;
}

const isOptional = ({ quantifier, choices }: Atom): boolean =>
  /^(?:[*?]|\{0)/.test(quantifier) || choices.some((choice) => choice.every(isOptional));
const isRun = ({ quantifier }: Atom): boolean => /^(?:[*+]|\{\d+,\})/.test(quantifier);

/** True when a search begins with a run and can fail after it. It then reads the run again from each of its characters. */
function restartsInRun([first, ...rest]: readonly Atom[]): boolean {
  if (first === undefined || /^\(\?<[=!]/.test(first.text)) return false;
  if (isRun(first) && rest.some((atom) => !isOptional(atom))) return true;
  if (first.choices.some((choice) => restartsInRun([...choice, ...rest]))) return true;
  return isOptional(first) && restartsInRun(rest);
}

/** True for such as `\d+\.?\d*$`, where two runs can divide the same characters in many ways. */
function sharesRun(atoms: readonly Atom[]): boolean {
  return atoms.some((atom, i) => {
    if (atom.choices.length > 0) return atom.choices.some(sharesRun);
    const later = atoms.slice(i + 1);
    const twin = later.findIndex((other) => other.text === atom.text && isRun(other));
    return isRun(atom) && twin >= 0 && later.slice(0, twin).every(isOptional);
  });
}

function isQuadratic(source: string, flags: string): boolean {
  const choices = parse(source);
  return choices.some(sharesRun) || (!flags.includes('y') && choices.some(restartsInRun));
}

test.each([/ +$/gm, /\s*,\s*/, /^a|0+$/, /(\w+)=/, /\.?0*$/, /(?:\/|x+)$/, /^\d+\.?\d*$/])(
  '%s is found',
  ({ source, flags }) => expect(isQuadratic(source, flags)).toBe(true),
);

test.each([/(?<! ) +$/gm, /,\s*/, /^ +$/, /\s+/g, /\s*,/y, /^\d+(?:\.\d*)?$/])('%s is allowed', ({ source, flags }) =>
  expect(isQuadratic(source, flags)).toBe(false),
);

test('no pattern of src is quadratic; begin a run where it begins in the text, as in /(?<!0)0+$/, or use split and trim', () => {
  const directory = join(repository, 'src');
  const paths = readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((path) => /\.tsx?$/.test(path));
  const literals = paths.flatMap((path) =>
    [...readFileSync(join(directory, path), 'utf8').matchAll(LITERAL)].flatMap(([whole, source, flags = '']) =>
      source === undefined ? [] : { place: `${path}: ${whole}`, source, flags },
    ),
  );
  expect(literals.length).toBeGreaterThan(1000);
  expect(literals.filter(({ source, flags }) => isQuadratic(source, flags)).map(({ place }) => place)).toEqual([]);
});
