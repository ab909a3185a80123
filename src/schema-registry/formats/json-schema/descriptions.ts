import type { BreakingChange } from './changes.ts';

type Describe = (path: string, reader: string, writer: string) => string;

/** The messages of Confluent's registry, by change type. */
const MESSAGE_TEMPLATES: readonly [RegExp, Describe][] = [
  [
    /_ADDED_TO_OPEN_CONTENT_MODEL$/,
    (path, reader, writer) =>
      `The ${reader} schema has an open content model and has a property or item at path '${path}' which is missing in the ${writer} schema`,
  ],
  [
    /_REMOVED_FROM_CLOSED_CONTENT_MODEL$/,
    (path, reader, writer) =>
      `The ${reader} has a closed content model and is missing a property or item present at path '${path}' in the ${writer} schema`,
  ],
  [
    /_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL$/,
    (path, reader, writer) =>
      `A property or item is missing in the ${reader} schema but present at path '${path}' in the ${writer} schema and is not covered by its partially open content model`,
  ],
  [
    /_(?:ADDED|REMOVED)$/,
    (path, reader, writer) =>
      `The keyword at path '${path}' in the ${reader} schema is not present in the ${writer} schema`,
  ],
  [
    /^(?:COMBINED_)?TYPE_|^ENUM_ARRAY_CHANGED$/,
    (path, reader, writer) =>
      `A type at path '${path}' is different between the ${reader} schema and the ${writer} schema`,
  ],
];

const describeOther: Describe = (path, reader, writer) =>
  `The ${reader} schema does not allow everything at path '${path}' that the ${writer} schema allows`;

/** The mismatched quotes are deliberate: Confluent's registry has them too. */
export function describeChange({ type, path }: BreakingChange, reader: 'new' | 'old'): string {
  const template = MESSAGE_TEMPLATES.find(([pattern]) => pattern.test(type))?.[1] ?? describeOther;
  return `{errorType:"${type}", description:"${template(`#${path || '/'}`, reader, reader === 'new' ? 'old' : 'new')}'}`;
}
