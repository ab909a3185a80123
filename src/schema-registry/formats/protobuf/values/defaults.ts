/** The values of fields that are not set. */
import { attempt } from '../../../../common/base/errors.ts';
import { decodeByteString, parseIntegerLiteral } from '../schema/model.ts';
import type { FieldType } from './message-types.ts';

/** The field's `default` option, or else the default of its type. */
export function defaultOf({ type, isMessage, enum: declaration, declaredDefault }: FieldType): unknown {
  if (isMessage) return new Map();
  const bytes = declaredDefault?.kind === 'string' ? declaredDefault.bytes : '';
  if (type === 'string') return decodeByteString(bytes);
  if (type === 'bytes') return Buffer.from(bytes, 'latin1');
  const word = declaredDefault?.kind === 'word' ? declaredDefault.word : undefined;
  if (declaration) return (declaration.values.find(({ name }) => name === word) ?? declaration.values[0])?.number ?? 0;
  if (type === 'bool') return word === 'true';
  if (word === undefined) return type.endsWith('64') ? 0n : 0;
  if (type === 'double') return parseFloatLiteral(word);
  if (type === 'float') return Math.fround(parseFloatLiteral(word));
  const integer = attempt(() => parseIntegerLiteral(word)) ?? 0n;
  return type.endsWith('64') ? integer : Number(integer);
}

function parseFloatLiteral(word: string): number {
  // A zero is read as text, to keep its sign.
  return Number(attempt(() => parseIntegerLiteral(word)) || word.replace('inf', 'Infinity'));
}

/** Java's JsonFormat also prints unset scalars with presence, as in proto2, except extensions and members of a oneof. */
export function javaPrintsDefault({ name, oneof, isProto3Optional, isRequired }: FieldType): boolean {
  return oneof === undefined && !isProto3Optional && !isRequired && !name.startsWith('.');
}
