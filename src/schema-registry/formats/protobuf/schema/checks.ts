/** Semantic validation of a parsed Protobuf schema. */

import { InvalidSchemaError, withErrorNode } from '../../../types.ts';
import { allFields, type LinkedFile, qualify } from './linker.ts';
import {
  type Enum,
  type Extend,
  findOption,
  isOptionTrue,
  type Message,
  type ProtoField,
  type ProtoFile,
  SCALAR_TYPES,
} from './model.ts';

const MAP_KEY_TYPES: ReadonlySet<string> = new Set(
  [...SCALAR_TYPES].filter((type) => !['double', 'float', 'bytes'].includes(type)),
);
const FIRST_RESERVED_NUMBER = 19_000;
const LAST_RESERVED_NUMBER = 19_999;

/** Receives each declaration of a file, with the full name of its enclosing scope. */
interface Visitor {
  field(field: ProtoField, scope: string): void;
  extend?(extend: Extend, scope: string): void;
  message?(message: Message, fullName: string): void;
  enum?(declaration: Enum, scope: string): void;
}

function visit(parent: Message | ProtoFile, scope: string, visitor: Visitor): void {
  const fields = [
    ...('fields' in parent ? allFields(parent) : []),
    ...parent.extends.flatMap((extend) => extend.fields),
  ];
  for (const extend of parent.extends) withErrorNode(extend, () => visitor.extend?.(extend, scope));
  for (const field of fields) withErrorNode(field, () => visitor.field(field, scope));
  for (const message of [...parent.messages, ...fields.flatMap(({ group }) => group ?? [])]) {
    visitor.message?.(message, qualify(scope, message.name));
    visit(message, qualify(scope, message.name), visitor);
  }
  for (const declaration of parent.enums) visitor.enum?.(declaration, scope);
}

/** Every name of a type must be declared. Throws {@link InvalidSchemaError}. */
export function checkTypes(linked: LinkedFile): void {
  const { file } = linked;
  visit(file, file.package, {
    field: ({ group, type }, scope) => group ?? linked.findNamedType(type, scope),
    extend({ type }, scope) {
      if (!linked.getType(type, scope).message)
        throw new InvalidSchemaError(`"${type}" is not a message and cannot be extended`);
    },
  });
  for (const { name, methods } of file.services) {
    for (const method of methods) {
      for (const type of [method.request, method.response])
        withErrorNode(method, () => linked.getType(type, qualify(file.package, name)));
    }
  }
}

/** The rules for new schemas: the clients' libraries reject descriptors that break them. Throws {@link InvalidSchemaError}. */
export function checkNewSchema(file: ProtoFile): void {
  visit(file, file.package, {
    field({ name, number, mapKey, options }, scope) {
      const invalid = (problem: string) => new InvalidSchemaError(`${problem} (${qualify(scope, name)})`);
      if (mapKey !== undefined && !MAP_KEY_TYPES.has(mapKey)) throw invalid(`The keys of a map cannot be "${mapKey}"`);
      if (file.syntax === 'proto3' && findOption(options, 'default')) throw invalid('proto3 has no default values');
      if (number >= FIRST_RESERVED_NUMBER && number <= LAST_RESERVED_NUMBER) {
        throw invalid(
          `Protobuf keeps the field numbers ${FIRST_RESERVED_NUMBER} to ${LAST_RESERVED_NUMBER} for itself`,
        );
      }
    },
    message: checkNumbers,
    enum: checkEnum,
  });
}

/** More rules of protoc, for a user's files. A registry accepts schemas that break them. Throws {@link InvalidSchemaError}. */
export function checkLikeProtoc(file: ProtoFile): void {
  visit(file, file.package, {
    field() {},
    message(message, fullName) {
      const reserved = message.reserved.flat();
      for (const field of allFields(message)) {
        const { name, number } = field;
        if (
          reserved.some((one) => (typeof one === 'string' ? one === name : one.first <= number && number <= one.last))
        )
          throw new InvalidSchemaError(`${fullName} has reserved the name or the number of "${name}"`, field);
      }
    },
    enum({ name, values: [first] }, scope) {
      if (file.syntax === 'proto3' && first !== undefined && first.number !== 0)
        throw new InvalidSchemaError(`In proto3, the first value of the enum ${qualify(scope, name)} must be 0`, first);
    },
  });
}

function checkNumbers(message: Message, fullName: string): void {
  const names = new Set<string>();
  const numbers = new Map<number, string>();
  for (const field of allFields(message)) {
    const { name, number } = field;
    if (names.has(name)) throw new InvalidSchemaError(`${fullName} has two fields "${name}"`, field);
    const other = numbers.get(number);
    if (other !== undefined)
      throw new InvalidSchemaError(`${fullName} uses the number ${number} for "${other}" and "${name}"`, field);
    names.add(name);
    numbers.set(number, name);
  }
}

function checkEnum(declaration: Enum, scope: string): void {
  const fullName = qualify(scope, declaration.name);
  if (declaration.values.length === 0) throw new InvalidSchemaError(`The enum ${fullName} has no values`, declaration);
  const names = new Set<string>();
  const numbers = new Map<number, string>();
  const hasAliases = isOptionTrue(declaration.options, 'allow_alias');
  for (const value of declaration.values) {
    const { name, number } = value;
    if (names.has(name)) throw new InvalidSchemaError(`The enum ${fullName} has two values "${name}"`, value);
    names.add(name);
    const other = numbers.get(number);
    if (other !== undefined && !hasAliases) {
      throw new InvalidSchemaError(
        `The enum ${fullName} uses the number ${number} for "${other}" and "${name}" without allow_alias`,
        value,
      );
    }
    numbers.set(number, name);
  }
}
