/** Checks whether a registry would accept a schema, without registering it. */
import { getOrInsert } from '../../common/base/get-or-insert.ts';
import type { JsonObject } from '../../common/base/json-object.ts';
import { avroFormat } from '../formats/avro/index.ts';
import { jsonSchemaFormat } from '../formats/json-schema/index.ts';
import { protobufFormat } from '../formats/protobuf/index.ts';
import { getObjectField, getStringField } from '../json.ts';
import { mergeMetadata, propertyOf, withoutVersion } from '../rest/metadata.ts';
import type { SchemaImport, SchemaUnit } from '../sources/schema-files.ts';
import { referencedSubject } from '../subject-names.ts';
import type { ParsedSchema } from '../types.ts';
import { referencedTexts } from './json-files.ts';
import type { PlannedSchema } from './plan.ts';
import { isErrorResponse, type SchemaRequest, type StoredVersion, type SubjectsClient } from './subjects-client.ts';

const FORMATS = { AVRO: avroFormat, JSON: jsonSchemaFormat, PROTOBUF: protobufFormat };

export interface CheckedSchema extends PlannedSchema {
  /** The reasons why it is incompatible. */
  readonly problems: readonly string[];
  /** True when ottla has compared it, because a registry cannot check a schema whose imports are not registered. */
  readonly isComparedLocally: boolean;
}

const parse = (unit: SchemaUnit): ParsedSchema => FORMATS[unit.type].parse(unit.text, referencedTexts(unit));

type SchemaWithReferences = Pick<StoredVersion, 'subject' | 'schema' | 'references'>;

/** Downloads the references of a schema, which have its format, and parses it. */
export async function parseWithReferences(
  client: SubjectsClient,
  stored: SchemaWithReferences,
  type: SchemaUnit['type'],
): Promise<ParsedSchema> {
  const units = new Map<string, Promise<SchemaUnit>>();
  const unitOf = async (parent: SchemaWithReferences, ancestors: readonly string[]): Promise<SchemaUnit> => {
    const imports: SchemaImport[] = [];
    for (const { name, subject, version } of parent.references) {
      const fullName = referencedSubject(parent.subject, subject);
      const key = `${version} ${fullName}`;
      if (ancestors.includes(key)) continue;
      const load = async () => unitOf(await client.version(fullName, version, version !== -1), [...ancestors, key]);
      imports.push({ name, subject, unit: await getOrInsert(units, key, load) });
    }
    return { file: parent.subject, type, text: parent.schema, imports };
  };
  return parse(await unitOf(stored, []));
}

/** The metadata that a registration would give the next version. Confluent's compatibility routes do not add it. */
function nextMetadata(latest: StoredVersion, config: JsonObject = {}): JsonObject | undefined {
  const inherited = mergeMetadata(getObjectField(config, 'defaultMetadata'), withoutVersion(latest.metadata));
  return mergeMetadata(inherited, getObjectField(config, 'overrideMetadata'));
}

async function compareLocally(client: SubjectsClient, { subject, unit }: PlannedSchema, latest: StoredVersion) {
  const config = await client.configOf(latest.subject);
  const [level, group] = [config.compatibilityLevel, getStringField(config, 'compatibilityGroup')];
  if (level === 'NONE') return [];
  const options = { isLenient: getStringField(config, 'compatibilityPolicy')?.toUpperCase() === 'LENIENT' };
  const isTransitive = level.endsWith('_TRANSITIVE');
  const schema = parse(unit);
  for (const version of isTransitive || group ? (await client.versions(subject)).reverse() : [latest.version]) {
    const stored = version === latest.version ? latest : await client.version(subject, version);
    if (group && propertyOf(stored.metadata, group) !== propertyOf(nextMetadata(latest, config), group)) continue;
    if (stored.type !== unit.type) return ['Incompatible because of different schema type'];
    const earlier = await parseWithReferences(client, stored, unit.type);
    const problems = [
      ...(level.startsWith('BACKWARD') ? [] : earlier.findReadIncompatibilities(schema, 'old', options)),
      ...(level.startsWith('FORWARD') ? [] : schema.findReadIncompatibilities(earlier, 'new', options)),
    ];
    if (problems.length > 0) return [...problems, `{oldSchemaVersion: ${version}}`, `{compatibility: '${level}'}`];
    if (!isTransitive) break;
  }
  return [];
}

async function checkWithRegistry(
  client: SubjectsClient,
  subject: string,
  schema: SchemaRequest,
  latest?: StoredVersion,
) {
  // Only some registries validate a first version. The others report that there is nothing to compare it with.
  if (latest === undefined) return (await client.checkSubjectCompatibility(subject, schema)) ?? [];
  let configError: unknown;
  // An alias has its own config, but that of its target applies.
  const config = await client.configOf(latest.subject).catch((error: unknown) => {
    if (!isErrorResponse(error)) throw error;
    configError = error;
    return undefined;
  });
  const request = { ...schema, metadata: nextMetadata(latest, config) };
  if (config && !config.compatibilityLevel.endsWith('_TRANSITIVE') && !config['compatibilityGroup'])
    return client.checkVersionCompatibility(subject, 'latest', request);
  const subjectProblems = await client.checkSubjectCompatibility(subject, request);
  if (subjectProblems !== undefined) return subjectProblems;
  for (const version of (await client.versions(subject)).reverse()) {
    const problems = await client.checkVersionCompatibility(subject, version, request);
    // Without the level, it is unknown whether an older version counts.
    if (problems.length > 0 && config === undefined && version < latest.version) throw configError;
    if (problems.length > 0) return problems;
  }
  return [];
}

/** Rejects when the check cannot be made. */
export async function checkSchema(client: SubjectsClient, planned: PlannedSchema): Promise<CheckedSchema> {
  const { subject, unit, references, existing, latest, lookupError } = planned;
  if (lookupError !== undefined) throw lookupError;
  const toResult = (problems: string[], isComparedLocally = false) => ({ ...planned, problems, isComparedLocally });
  if (existing !== undefined) return toResult([]);
  if (references === undefined && unit.type !== 'AVRO')
    return latest === undefined ? toResult([]) : toResult(await compareLocally(client, planned, latest), true);
  // An Avro schema can contain the imports that are not registered yet.
  const text = references === undefined ? parse(unit).formatted('resolved') : unit.text;
  return toResult(
    await checkWithRegistry(client, subject, { type: unit.type, text, references: references ?? [] }, latest),
  );
}
