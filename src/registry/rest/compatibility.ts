import type { StoredSchema } from '../store/state.ts';
import type { Call } from './call.ts';
import type { Candidate } from './candidates.ts';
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

/** The reasons why the config does not allow a schema after these versions, with the texts of Confluent's registry. */
export async function problemsWith(
  call: Call,
  candidate: Candidate,
  versions: readonly StoredSchema[],
): Promise<string[]> {
  const config = call.state.effectiveConfig(candidate.subject);
  const { compatibilityGroup: group, validateFields } = config;
  const level = String(config['compatibilityLevel']);
  const isLenient = String(config['compatibilityPolicy']).toUpperCase() === 'LENIENT';
  const ofGroup = versions.filter(({ metadata }) => {
    return typeof group !== 'string' || propertyOf(metadata, group) === propertyOf(candidate.metadata, group);
  });
  const compared = level === 'NONE' ? [] : level.endsWith('_TRANSITIVE') ? ofGroup.toReversed() : ofGroup.slice(-1);
  let problems: string[] = [];
  for (const earlier of compared) {
    problems = await call.once([candidate.key, earlier.version, earlier.guid, level, isLenient].join(' '), () =>
      problemsAfter(call, candidate, earlier, level, isLenient),
    );
    if (problems.length > 0) break;
  }
  if (validateFields === true) problems = [...reservationProblems(candidate, versions.at(-1)), ...problems];
  return problems.length === 0
    ? []
    : [...problems, `{validateFields: '${validateFields === true}', compatibility: '${level}'}`];
}

async function problemsAfter(
  call: Call,
  { parsed: schema }: Candidate,
  earlier: StoredSchema,
  level: string,
  isLenient: boolean,
): Promise<string[]> {
  if (schema.type !== earlier.type) return ['Incompatible because of different schema type'];
  const parsed = await call.steps(call.schemas.inSteps(earlier));
  const forward = level.startsWith('BACKWARD')
    ? []
    : await call.step(() => parsed.problemsReading(schema, 'old', { isLenient }));
  const backward = level.startsWith('FORWARD')
    ? []
    : await call.step(() => schema.problemsReading(parsed, 'new', { isLenient }));
  if (forward.length + backward.length === 0) return [];
  const text = parsed.canonicalText;
  const shown = text.length <= MAX_SHOWN_TEXT ? `'${text}'` : `<truncated> '${text.slice(0, MAX_SHOWN_TEXT)}...'`;
  return [...forward, ...backward, `{oldSchemaVersion: ${earlier.version}}`, `{oldSchema: ${shown}}`];
}

/** A reserved name stays reserved, and no field has it. */
function reservationProblems({ metadata, parsed }: Candidate, previous: StoredSchema | undefined): string[] {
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
