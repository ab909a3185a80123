/** Compares for how long two configurations of a broker keep records and offsets. */
import { BROKER_TABLE, brokerConfigNames, inMillisecondsName, inTopicUnits } from './config-tables.ts';

const limit = (value: string): number[] => [Number(value) < 0 ? Number.POSITIVE_INFINITY : Number(value)];
const lacks = (value: string, words: string[]): number[] => words.map((word) => Number(!RegExp(word, 'i').test(value)));

/** The settings that delete data, each with measures that are greater when more stays. */
const MEASURES = new Map<string, (value: string) => number[]>([
  ['log.retention.ms', limit],
  ['log.retention.bytes', limit],
  ['offsets.retention.minutes', limit],
  ['log.cleaner.delete.retention.ms', limit],
  ['log.cleaner.min.compaction.lag.ms', limit],
  ['log.cleanup.policy', (value) => lacks(value, ['delete', 'compact'])],
  ['log.cleaner.enable', (value) => lacks(value, ['true'])],
]);

export const isRetention = (name: string): boolean => MEASURES.has(inMillisecondsName(name));

/** True for two names of one setting, such as `log.retention.ms` and `log.retention.hours`. */
export const isSameSetting = (name: string, other: string): boolean =>
  inMillisecondsName(name) === inMillisecondsName(other);

/** Of several properties with one name, the last one counts. */
type Properties = readonly { readonly name: string; readonly value?: string | undefined }[];

function measuresOf(setting: string, properties: Properties): number[] {
  const [value = ''] = brokerConfigNames(setting).flatMap((name) => {
    const found = properties.findLast((each) => each.name === name)?.value ?? BROKER_TABLE.get(name)?.defaultValue;
    return typeof found === 'string' ? inTopicUnits(name, found) : [];
  });
  return MEASURES.get(inMillisecondsName(setting))?.(value) ?? [];
}

/** True when a setting, in any unit, keeps data with the first properties that it deletes with the others. */
export function keepsLonger(setting: string, properties: Properties, others: Properties): boolean {
  const otherMeasures = measuresOf(setting, others);
  return measuresOf(setting, properties).some((measure, i) => measure > (otherMeasures[i] ?? measure));
}
