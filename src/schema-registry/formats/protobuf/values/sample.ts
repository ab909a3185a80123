import { JsonNumber, type LosslessJson } from '../../../../common/base/text/json-values.ts';
import { SampleBudget } from '../../sample-budget.ts';
import { GOOGLE_PREFIX, WRAPPERS } from './json-printer.ts';
import type { FieldType, MessageTypes } from './message-types.ts';

/** An example message with all fields but recursive ones, and the first field of each oneof. */
export function sampleOf(types: MessageTypes, messageName: string, nowMs: number): LosslessJson {
  const budget = new SampleBudget();
  const enclosing = new Set<string>();
  const wellKnown = new Map<string, LosslessJson>([
    ['Timestamp', new Date(nowMs).toISOString()],
    ['Duration', '1s'],
    ['FieldMask', 'name'],
    ['Any', new Map()],
    ['Struct', new Map([['key', 'value']])],
    ['ListValue', ['value']],
    ['Value', 'value'],
  ]);

  // Undefined for a message that requires one of the enclosing ones.
  function messageSample(fullName: string): LosslessJson | undefined {
    const { fieldsByName } = types.get(fullName);
    const googleName = fullName.startsWith(GOOGLE_PREFIX) ? fullName.slice(GOOGLE_PREFIX.length) : '';
    if (wellKnown.has(googleName)) return wellKnown.get(googleName);
    if (WRAPPERS.has(googleName)) return valueSample(fieldsByName.get('value'));
    if (enclosing.has(fullName)) return undefined;
    enclosing.add(fullName);
    const fields = [...fieldsByName.values()].filter(({ name }) => !name.startsWith('.'));
    const members = new Map<string, LosslessJson>();
    const oneofs = new Set<string | undefined>();
    for (const field of fields.sort((a, b) => a.number - b.number)) {
      if (!field.isRequired && (!budget.allowsOptional || oneofs.has(field.oneof))) continue;
      const value = fieldSample(field);
      if (value === undefined) continue;
      members.set(field.jsonName, value);
      if (field.oneof !== undefined) oneofs.add(field.oneof);
    }
    enclosing.delete(fullName);
    return fields.every(({ isRequired, jsonName }) => !isRequired || members.has(jsonName)) ? members : undefined;
  }

  function fieldSample(field: FieldType): LosslessJson | undefined {
    budget.spend(field.name.length);
    if (field.isMap) {
      const [key, value] = ['key', 'value'].map((name) => valueSample(types.get(field.type).fieldsByName.get(name)));
      return new Map(value === undefined ? [] : [[key instanceof JsonNumber ? key.text : String(key), value]]);
    }
    const value = valueSample(field);
    if (!field.isRepeated) return value;
    return value === undefined ? [] : [value];
  }

  function valueSample(field: FieldType | undefined): LosslessJson | undefined {
    if (field === undefined) return undefined;
    if (field.isMessage) return messageSample(field.type);
    // By convention the first value means "unspecified".
    if (field.enum !== undefined) return (field.enum.values[1] ?? field.enum.values[0])?.name;
    if (field.type === 'string') return field.name;
    if (field.type === 'bytes') return 'AQID';
    if (field.type === 'bool') return true;
    return new JsonNumber(field.type === 'float' || field.type === 'double' ? '1.5' : '1');
  }

  const value = messageSample(messageName);
  if (value === undefined) throw new Error('No finite value matches the schema');
  return value;
}
