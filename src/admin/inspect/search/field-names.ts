/** The names of record fields, such as `value.items[0].sku` and `header:trace`. The browser uses this, too. */

export const ANY_MEMBER = Symbol('any member');
export type PathStep = string | number | typeof ANY_MEMBER;

const PLAIN_NAME = String.raw`[\p{L}\p{M}\p{N}_$@-]+`;
/** One step of a path: `.name`, `[0]`, `[-1]`, `[*]`, `[]`, `."any name"` or `["any name"]`. */
export const PATH_STEP = String.raw`\.(${PLAIN_NAME})|\[(-?\d{1,9}|\*?)\]|\.("(?:[^"\\]|\\.)*")|\[("(?:[^"\\]|\\.)*"|'[^']*')\]`;

export function parsePathSteps(path: string): PathStep[] {
  return [...path.matchAll(new RegExp(PATH_STEP, 'gu'))].map(([, name, index, dotted, bracketed = '']) => {
    if (index !== undefined) return index === '' || index === '*' ? ANY_MEMBER : Number(index);
    return name ?? withoutEscapes((dotted ?? bracketed).slice(1, -1));
  });
}

export const withoutEscapes = (text: string): string => text.replaceAll(/\\(.)/g, '$1');

export type Field =
  | { readonly part: 'key' | 'value'; readonly steps: readonly PathStep[] }
  | { readonly part: 'header'; readonly pattern: string };

const WHOLE_PLAIN_NAME = new RegExp(`^${PLAIN_NAME}$`, 'u');
const WHOLE_PATH = new RegExp(`^(key|value)((?:${PATH_STEP})+)$`, 'u');

export function formatPathStep(step: PathStep): string {
  if (typeof step !== 'string') return `[${step === ANY_MEMBER ? '*' : step}]`;
  return WHOLE_PLAIN_NAME.test(step) ? `.${step}` : `["${step.replaceAll(/["\\]/g, '\\$&')}"]`;
}

/** The one name for all spellings of a field. */
export function formatField(field: Field): string {
  return field.part === 'header' ? `header:${field.pattern}` : field.part + field.steps.map(formatPathStep).join('');
}

/** Parses a name that stands alone, so that of a header has no quotes. */
export function parseField(name: string): Field | undefined {
  if (name.startsWith('header:')) return { part: 'header', pattern: name.slice('header:'.length) };
  const [, part, path = ''] = WHOLE_PATH.exec(name) ?? [];
  return part === 'key' || part === 'value' ? { part, steps: parsePathSteps(path) } : undefined;
}
