import { JsonNumber, type LosslessJson } from '../../../common/base/text/json-values.ts';
import { SAMPLE_UUID, SampleBudget } from '../sample-budget.ts';
import { type LogicalType, logicalTypeOf } from './logical-types.ts';
import { type AvroType, isNamed, type RecordType, type UnionType } from './types.ts';

/** An example value with all fields. Recursion ends in another branch of a union, or an empty array or map. */
export function sampleOf(root: AvroType, nowMs: number): LosslessJson {
  const budget = new SampleBudget();
  const enclosing = new Set<RecordType>();

  // Undefined for a type that needs one of the enclosing records.
  function sample(type: AvroType, name: string): LosslessJson | undefined {
    budget.spend(type.kind === 'fixed' ? type.size : name.length);
    const logical = logicalTypeOf(type);
    if (logical !== undefined) return logicalSample(logical, new Date(nowMs).toISOString());
    switch (type.kind) {
      case 'record':
        return recordSample(type);
      case 'union':
        return unionSample(type, name);
      case 'array': {
        const item = budget.allowsOptional ? sample(type.items, name) : undefined;
        return item === undefined ? [] : [item];
      }
      case 'map': {
        const value = budget.allowsOptional ? sample(type.values, name) : undefined;
        return new Map(value === undefined ? [] : [['key', value]]);
      }
      case 'enum':
        return type.symbols[0];
      case 'fixed':
        return 'a'.repeat(type.size);
      case 'string':
        return name;
      case 'bytes':
        return 'bytes';
      case 'null':
        return null;
      case 'boolean':
        return true;
      default:
        return new JsonNumber(type.kind === 'int' || type.kind === 'long' ? '1' : '1.5');
    }
  }

  function recordSample(type: RecordType): LosslessJson | undefined {
    if (enclosing.has(type)) return undefined;
    enclosing.add(type);
    const members = new Map<string, LosslessJson>();
    for (const field of type.fields) {
      const value = sample(field.type, field.name);
      if (value === undefined) break;
      members.set(field.name, value);
    }
    enclosing.delete(type);
    return members.size === type.fields.length ? members : undefined;
  }

  function unionSample({ branches }: UnionType, name: string): LosslessJson | undefined {
    const nonNull = branches.filter(({ kind }) => kind !== 'null');
    const isNullable = nonNull.length < branches.length;
    for (const branch of isNullable && !budget.allowsOptional ? [] : nonNull) {
      const value = sample(branch, name);
      if (value === undefined) continue;
      // An object may fit several branches, so it names its own.
      const isAmbiguous = value instanceof Map && nonNull.length > 1;
      return isAmbiguous ? new Map([[isNamed(branch) ? branch.fullName : branch.kind, value]]) : value;
    }
    return isNullable ? null : undefined;
  }

  const value = sample(root, 'text');
  if (value === undefined) throw new Error('No finite value matches the schema');
  return value;
}

function logicalSample({ name, scale, precision }: LogicalType, now: string): LosslessJson {
  if (name === 'decimal') return new JsonNumber(scale === 0 ? '1' : scale === precision ? '0.5' : '1.5');
  // The unscaled value 1 with its length, and the scale 0.
  if (name === 'big-decimal') return '\x02\x01\x00';
  if (name === 'uuid') return SAMPLE_UUID;
  if (name === 'duration') return 'P0M1DT0.000S';
  if (name === 'date') return now.slice(0, 10);
  if (name.startsWith('time-')) return now.slice(11, -1);
  return name.startsWith('local-') ? now.slice(0, -1) : now;
}
