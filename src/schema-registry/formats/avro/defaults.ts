import { JsonNumber, type LosslessJson } from '../../../common/base/text/json-values.ts';
import { InvalidSchemaError } from '../../types.ts';
import { printAvroJson, printType } from './printer.ts';
import type { AvroField, AvroType } from './types.ts';

/** A default of a record can use the defaults of its fields, and these can be records again. */
const MAX_STEPS = 2_000_000;
const MAX_DEPTH = 500;

export class DefaultValueValidator {
  #steps = 0;

  /** Throws {@link InvalidSchemaError} when the default of a field does not have the type of the field. */
  check(field: AvroField): void {
    if (field.default === undefined || this.isValid(field.type, field.default, 0)) return;
    const type = printType(field.type);
    throw new InvalidSchemaError(
      `Invalid default for field ${field.name}: ${printAvroJson(field.default)} not a ${type}`,
    );
  }

  isValid(type: AvroType, value: LosslessJson | undefined, depth: number): boolean {
    this.#steps++;
    if (value === undefined || this.#steps > MAX_STEPS || depth > MAX_DEPTH) return false;
    switch (type.kind) {
      case 'null':
        return value === null;
      case 'boolean':
        return typeof value === 'boolean';
      case 'int':
        return isInteger(value, 31n);
      case 'long':
        return isInteger(value, 63n);
      case 'float':
      case 'double':
        return value instanceof JsonNumber;
      case 'string':
      case 'bytes':
      case 'enum':
      case 'fixed':
        return typeof value === 'string';
      case 'array':
        return Array.isArray(value) && value.every((item) => this.isValid(type.items, item, depth + 1));
      case 'map':
        return value instanceof Map && [...value.values()].every((item) => this.isValid(type.values, item, depth + 1));
      case 'union':
        return type.branches.some((branch) => this.isValid(branch, value, depth + 1));
      case 'record':
        return (
          value instanceof Map &&
          type.fields.every((field) =>
            this.isValid(field.type, value.has(field.name) ? value.get(field.name) : field.default, depth + 1),
          )
        );
    }
  }
}

function isInteger(value: LosslessJson, bits: bigint): boolean {
  if (!(value instanceof JsonNumber) || !/^-?\d{1,19}$/.test(value.text)) return false;
  const number = BigInt(value.text);
  return number >= -(1n << bits) && number < 1n << bits;
}
