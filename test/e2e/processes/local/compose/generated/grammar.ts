/** Derives scripts from grammar.txt, and the simpler scripts to which one can shrink. */
import { readFileSync } from 'node:fs';
import { seededRandom } from '../../../../../../src/common/base/random.ts';

export interface Derivation {
  readonly rule: string;
  readonly choice: string;
  readonly children: readonly Derivation[];
}

const REFERENCE = /<([a-z][A-Za-z]+)>/g;
const SYMBOLS: Readonly<Record<string, string>> = { '↵': '\n', '→': '\t', '␣': ' ', '∅': '' };
const MAX_DEPTH = 9;

const RULES = new Map(
  readFileSync(new URL('grammar.txt', import.meta.url), 'utf8')
    .replaceAll(/^(?:#.*)?\n/gm, '')
    .split(/^(?=\w)/m)
    .map((rule) => rule.trim().split(/\n {2}| ¦ /))
    .map(([name = '', ...choices]) => [name, choices]),
);

function derive(rule: string, pick: (count: number) => number, depth = 0): Derivation {
  const choices = RULES.get(rule) ?? [];
  const choice = choices[depth < MAX_DEPTH ? pick(choices.length) : 0];
  if (choice === undefined) throw new Error(`grammar.txt lacks the rule ${rule}`);
  const children = Array.from(choice.matchAll(REFERENCE), ([, name = '']) => derive(name, pick, depth + 1));
  return { rule, choice, children };
}

export function generate(seed: number, rule = 'case'): Derivation {
  const random = seededRandom(seed);
  return derive(rule, (count) => random.int(count));
}

function textOf({ choice, children }: Derivation): string {
  const texts = children.map(textOf);
  return choice
    .replaceAll(/[↵→␣∅]/g, (symbol) => SYMBOLS[symbol] ?? '')
    .replaceAll(REFERENCE, () => texts.shift() ?? '');
}

export function caseOf(derivation: Derivation): { script: string; input: string } {
  const [script = '', input = ''] = textOf(derivation).split(' ⇐ ');
  return { script, input };
}

const descendantsOf = ({ children }: Derivation): Derivation[] =>
  children.flatMap((child) => [child, ...descendantsOf(child)]);

/** Replaces one node by the simplest of its rule, or by a descendant of the same rule. */
export function* simplerThan(node: Derivation): Generator<Derivation> {
  const candidates = [derive(node.rule, () => 0), ...descendantsOf(node).filter(({ rule }) => rule === node.rule)];
  yield* candidates.filter((each) => textOf(each).length < textOf(node).length);
  for (const [i, child] of node.children.entries())
    for (const simpler of simplerThan(child)) yield { ...node, children: node.children.with(i, simpler) };
}
