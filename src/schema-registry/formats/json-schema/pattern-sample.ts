import { attempt } from '../../../common/base/errors.ts';
import type { SampleBudget } from '../sample-budget.ts';

const ATOM = /\(\?<\w+>|\(\?<?[:=!]|\\[pPu]\{[^}]*\}|\\u\w{4}|\\x\w\w|\\.|\[(?:\\.|[^\]\\])*\]|./suy;
const QUANTIFIER = /(?:([*+?])|\{(\d+)(?:,(\d*))?\})\??/y;
const CHARACTERS =
  'aA1bcdefghijklmnopqrstuvwxyzBCDEFGHIJKLMNOPQRSTUVWXYZ234567890-_. !"#$%&\'()*+,/:;<=>?@[\\]^`{|}~\t\néαя中';

/**
 * A short string for a regular expression. It ignores lookarounds and backreferences, so the caller must check it.
 * @param padding the number of characters to add by repeating more than the minimum
 * @param variant above 0, selects other alternatives and characters
 */
export function patternSample(pattern: string, padding: number, variant: number, budget: SampleBudget): string {
  let position = 0;
  let missing = padding;
  const take = (token: RegExp): RegExpExecArray | null => {
    token.lastIndex = position;
    const match = token.exec(pattern);
    if (match !== null) position = token.lastIndex;
    return match;
  };

  function repeat(choices: readonly string[]): string {
    const [, sign, from = '1', to = from] = take(QUANTIFIER) ?? [];
    const min = sign === undefined ? Number(from) : Number(sign === '+');
    const max = sign === '?' ? 1 : sign !== undefined || to === '' ? Number.POSITIVE_INFINITY : Number(to);
    const length = choices[0]?.length || 1;
    const count = Math.min(max, min + Math.ceil(Math.max(0, missing) / length));
    missing -= (count - min) * length;
    budget.spend(count * length);
    return Array.from({ length: count }, (_, i) => choices[variant && (variant - 1 + i) % choices.length]).join('');
  }

  function group(): string {
    const alternatives: string[] = [];
    let text = '';
    for (let atom = take(ATOM)?.[0]; atom !== undefined && atom !== ')'; atom = take(ATOM)?.[0]) {
      if (atom === '|') {
        alternatives.push(text);
        text = '';
      } else if (/^\(\?<?[=!]/.test(atom)) {
        const before = missing;
        group();
        missing = before;
      } else text += repeat(atom.startsWith('(') ? [group()] : charactersOf(atom));
    }
    alternatives.push(text);
    return alternatives[variant % alternatives.length] ?? '';
  }

  return group();
}

function charactersOf(atom: string): string[] {
  if (/^(?:[$^]|\\[bBAzZ])$/.test(atom)) return [''];
  if (!/^[.[\\]/.test(atom)) return [atom];
  const single = attempt(() => new RegExp(`^${atom}$`, 'u')) ?? attempt(() => new RegExp(`^${atom}$`));
  const named = atom.replaceAll(/\\u(\w{4})/g, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
  return [...new Set(CHARACTERS + named)].filter((character) => single?.test(character));
}
