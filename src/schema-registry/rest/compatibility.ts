import type { StoredSchema } from '../store/state.ts';
import type { RestCall } from './call.ts';
import type { CandidateSchema } from './candidates.ts';
import { propertyOf, reservedFields } from './metadata.ts';

export const COMPATIBILITY_LEVELS = [
  'NONE',
  'BACKWARD',
  'BACKWARD_TRANSITIVE',
  'FORWARD',
  'FORWARD_TRANSITIVE',
  'FULL',
  'FULL_TRANSITIVE',
] as const;

const MAX_SHOWN_TEXT = 10 * 1024;

/** The compatibility violations of a schema against these versions, with the messages of Confluent's registry. */
export async function compatibilityErrors(
  call: RestCall,
  candidate: CandidateSchema,
  versions: readonly StoredSchema[],
): Promise<string[]> {
  const config = call.state.effectiveConfig(candidate.subject);
  const { compatibilityGroup: group, validateFields } = config;
  const level = String(config['compatibilityLevel']);
  const isLenient = String(config['compatibilityPolicy']).toUpperCase() === 'LENIENT';
  const groupVersions = versions.filter(({ metadata }) => {
    return typeof group !== 'string' || propertyOf(metadata, group) === propertyOf(candidate.metadata, group);
  });
  const compared =
    level === 'NONE' ? [] : level.endsWith('_TRANSITIVE') ? groupVersions.toReversed() : groupVersions.slice(-1);
  let problems: string[] = [];
  for (const previous of compared) {
    problems = await call.memoize([candidate.key, previous.version, previous.guid, level, isLenient].join(' '), () =>
      compareWithVersion(call, candidate, previous, level, isLenient),
    );
    if (problems.length > 0) break;
  }
  if (validateFields === true) problems = [...reservedFieldErrors(candidate, versions.at(-1)), ...problems];
  return problems.length === 0
    ? []
    : [...problems, `{validateFields: '${validateFields === true}', compatibility: '${level}'}`];
}

async function compareWithVersion(
  call: RestCall,
  { parsed: schema }: CandidateSchema,
  previous: StoredSchema,
  level: string,
  isLenient: boolean,
): Promise<string[]> {
  if (schema.type !== previous.type) return ['Incompatible because of different schema type'];
  const parsed = await call.runSteps(call.schemas.getInSteps(previous));
  const forward = level.startsWith('BACKWARD')
    ? []
    : await call.runStep(() => parsed.findReadIncompatibilities(schema, 'old', { isLenient }));
  const backward = level.startsWith('FORWARD')
    ? []
    : await call.runStep(() => schema.findReadIncompatibilities(parsed, 'new', { isLenient }));
  if (forward.length + backward.length === 0) return [];
  const text = parsed.canonicalText;
  const excerpt = text.length <= MAX_SHOWN_TEXT ? `'${text}'` : `<truncated> '${text.slice(0, MAX_SHOWN_TEXT)}...'`;
  return [...forward, ...backward, `{oldSchemaVersion: ${previous.version}}`, `{oldSchema: ${excerpt}}`];
}

/** A reserved name stays reserved, and no field has it. */
function reservedFieldErrors({ metadata, parsed }: CandidateSchema, previous: StoredSchema | undefined): string[] {
  const reserved = reservedFields(metadata);
  const removed = [...reservedFields(previous?.metadata)].filter((name) => !reserved.has(name));
  const used = [...new Set(parsed.fieldNames)].filter((name) => reserved.has(name));
  return [
    ...removed.map(
      (name) =>
        `The new schema has reserved field ${name} removed from its metadata which is present in the old schema's metadata.`,
    ),
    ...used.map((name) => `The new schema has field that conflicts with the reserved field ${name}.`),
  ];
}
