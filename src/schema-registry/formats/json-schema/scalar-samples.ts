/** Strings and numbers that probably match all of some schemas, best first. The caller validates them. */
import { JsonNumber } from '../../../common/base/text/json-values.ts';
import { SAMPLE_UUID, type SampleBudget } from '../sample-budget.ts';
import type { CompiledSchema } from './compiled-schema.ts';
import { patternSample } from './pattern-sample.ts';

const VARIANTS = 30;
const DAY_MS = 86_400_000;

export function limitsOf(schemas: readonly CompiledSchema[], ...keywords: string[]): number[] {
  return schemas.flatMap((schema) => keywords.flatMap((keyword) => schema.count(keyword) ?? []));
}

function formatSample(format: string, nowMs: number, variant: number): string | undefined {
  const time = new Date(nowMs + variant * (DAY_MS + 1)).toISOString();
  const suffix = variant || '';
  if (/^(?:[ui]ri|url)/.test(format)) return `https://example.com/${suffix}`;
  return new Map([
    ['date-time', time],
    ['date', time.slice(0, 10)],
    ['time', time.slice(11)],
    ['duration', `P${variant + 1}D`],
    ['email', `user${suffix}@example.com`],
    ['hostname', `host${suffix}.example.com`],
    ['ipv4', `192.0.2.${variant + 1}`],
    ['ipv6', `2001:db8::${variant + 1}`],
    ['json-pointer', `/name${suffix}`],
    ['uuid', SAMPLE_UUID.slice(0, -2) + String(variant).padStart(2, '0')],
  ]).get(format.replace('idn-', ''));
}

export function* stringSamples(
  schemas: readonly CompiledSchema[],
  name: string,
  nowMs: number,
  budget: SampleBudget,
): Generator<string> {
  const min = Math.max(0, ...limitsOf(schemas, 'minLength'));
  const max = Math.min(...limitsOf(schemas, 'maxLength'));
  const textsOf = (keyword: string): string[] =>
    schemas.map(({ keywords }) => keywords.get(keyword)).filter((text) => typeof text === 'string');
  for (let variant = 0; variant < VARIANTS; variant++) {
    budget.spend(min);
    yield* textsOf('format').flatMap((format) => formatSample(format, nowMs, variant) ?? []);
    yield `${variant || ''}${name}`.padEnd(min, 'x').slice(0, max);
    for (const pattern of textsOf('pattern')) {
      const shortest = patternSample(pattern, 0, variant, budget);
      const padded = patternSample(pattern, Math.max(1, min) - shortest.length, variant, budget);
      yield* [padded.padEnd(min, 'x'), padded.padStart(min, 'x'), `user${padded}`];
    }
  }
}

export function* numberSamples(schemas: readonly CompiledSchema[], isInteger: boolean): Generator<JsonNumber> {
  const min = Math.max(...limitsOf(schemas, 'minimum', 'exclusiveMinimum'));
  const max = Math.min(...limitsOf(schemas, 'maximum', 'exclusiveMaximum'));
  const step = limitsOf(schemas, 'multipleOf').reduce((product, factor) => product * factor, 1);
  const nearest = Math.ceil(Math.min(max, Math.max(min, 1)) / step);
  const numbers = isInteger ? [] : [1.5];
  for (let i = 0; i < VARIANTS; i++) numbers.push((nearest + i) * step, (nearest - i - 1) * step);
  for (const number of [...numbers, (min + max) / 2].filter(Number.isFinite))
    yield new JsonNumber(String(Number.isInteger(number) ? number : Number(number.toPrecision(15))));
  // A double may be too coarse for the limits.
  for (const { keywords } of schemas)
    yield* [keywords.get('minimum'), keywords.get('maximum')].filter((limit) => limit instanceof JsonNumber);
}
