import type { JsonObject } from '../../common/base/json-object.ts';
import { invalidSchema, notSupported, schemaTooLarge } from '../errors.ts';
import { guidOf, type SchemaContent } from '../guid.ts';
import { getObjectField } from '../json.ts';
import type { StoredSchema } from '../store/state.ts';
import { InvalidSchemaError, MAX_TEXT_LENGTH, type ParsedSchema, type Strictness } from '../types.ts';
import type { RestCall } from './call.ts';
import { mergeMetadata, propertyOf, VERSION_PROPERTY, withoutVersion } from './metadata.ts';
import {
  asBoolean,
  asInteger,
  asMetadata,
  asRuleSet,
  asSchemaText,
  asString,
  optional,
  referencesIn,
} from './request-fields.ts';

/** A schema that a client sent to register it, to find it, or to compare it. */
export interface CandidateSchema extends Omit<StoredSchema, 'isDeleted' | 'guid'> {
  readonly parsed: ParsedSchema;
  /**
   * The key for `RestCall.memoize`. Two candidates of a request have the same key when their parsed schemas are the
   * same.
   */
  readonly key: string;
  /** True when the request has the field, even an empty one. It is then not inherited from the latest version. */
  readonly isExplicit: Readonly<Record<'metadata' | 'ruleSet', boolean>>;
}

/** Limits how long the event loop is blocked, because one parsing step may process the whole text. */
const MAX_SCHEMA_LENGTH = 1_200_000;
export const NO_ID = -1;
export const NO_VERSION = 0;
export const LATEST_VERSION = -1;

export interface CandidateOptions {
  readonly subject: string;
  /** The version whose text counts when the request has none: clients can send only new metadata. */
  readonly previous?: StoredSchema | undefined;
}

/** Reads the schema in the body of a request. Throws RegistryError. */
export async function parseCandidate(
  call: RestCall,
  { subject, previous }: CandidateOptions,
): Promise<CandidateSchema> {
  const body = await call.runStep(() => call.body);
  rejectTagChanges(body);
  const requestText = optional(body, 'schema', asSchemaText) ?? '';
  const base = requestText.trim() === '' ? previous : undefined;
  const type = base?.type ?? (optional(body, 'schemaType', asString) || 'AVRO');
  const requestReferences = base?.references ?? referencesIn(body);
  const id = Math.max(NO_ID, optional(body, 'id', asInteger) ?? NO_ID);
  const version = Math.max(LATEST_VERSION, optional(body, 'version', asInteger) ?? NO_VERSION);
  const requestFields = {
    metadata: optional(body, 'metadata', asMetadata),
    ruleSet: optional(body, 'ruleSet', asRuleSet),
  };
  if (requestReferences === undefined) {
    throw invalidSchema('Each reference needs a name and a subject, which are texts, and a version, which is a number');
  }
  const text = base?.text ?? requestText;
  if (text.trim() === '') throw invalidSchema('Empty schema');
  if (text.length > MAX_SCHEMA_LENGTH) {
    throw schemaTooLarge(`it has ${text.length} characters, at most ${MAX_SCHEMA_LENGTH} are allowed`);
  }
  const request = { subject, version, id, type, text, references: requestReferences };
  try {
    const referenced = requestReferences.map((reference) => call.schemas.resolveReference(subject, reference));
    const key = [subject, base?.guid, ...referenced.map(({ guid }) => guid)].join(' ');
    const parsed = await call.memoize(`parse ${key}`, () =>
      call.runSteps(call.schemas.parse(type, text, subject, requestReferences)),
    );
    const isNormalized = call.queryFlag('normalize') || call.state.effectiveConfig(subject)['normalize'] === true;
    const stored = isNormalized
      ? await call.memoize(`normalize ${key}`, () => normalize(call, parsed))
      : parsed.canonicalText;
    if (stored.length > MAX_TEXT_LENGTH) {
      throw schemaTooLarge(
        `it has ${stored.length} characters as it is stored, at most ${MAX_TEXT_LENGTH} are allowed`,
      );
    }
    const references = requestReferences.map((reference, i) => ({
      ...reference,
      version: referenced[i]?.version ?? reference.version,
    }));
    return {
      ...request,
      parsed,
      key,
      text: stored,
      references,
      metadata: getObjectField(requestFields, 'metadata'),
      ruleSet: getObjectField(requestFields, 'ruleSet'),
      isExplicit: { metadata: requestFields.metadata !== undefined, ruleSet: requestFields.ruleSet !== undefined },
    };
  } catch (error) {
    throw toRegistryError(error, request);
  }
}

function normalize(call: RestCall, parsed: ParsedSchema): Promise<string> {
  const task = parsed.normalizedInSteps?.();
  return task === undefined ? call.runStep(() => parsed.normalizedText) : call.runSteps(task);
}

function rejectTagChanges(body: JsonObject): void {
  for (const field of ['schemaTagsToAdd', 'schemaTagsToRemove']) {
    const tags = body[field] ?? [];
    if (!Array.isArray(tags) || tags.length > 0) throw notSupported(field, 'Write the tags into the schema');
  }
  if (optional(body, 'propagateSchemaTags', asBoolean))
    throw notSupported('propagateSchemaTags', 'Write the tags into the schema');
}

function toRegistryError(
  error: unknown,
  request: Omit<CandidateSchema, 'parsed' | 'key' | 'isExplicit' | 'metadata' | 'ruleSet'>,
): unknown {
  if (!(error instanceof InvalidSchemaError)) return error;
  const { subject, version, id, type, text, references } = request;
  const list = `[${references.map((r) => `{name='${r.name}', subject='${r.subject}', version=${r.version}}`).join(', ')}]`;
  const fields = `subject=${subject},version=${version},id=${id},schemaType=${type},references=${list}`;
  const received = `{${fields},metadata=null,ruleSet=null,schema=${text}}`;
  return invalidSchema(`Invalid schema ${received} with refs ${list} of type ${type}, details: ${error.message}`);
}

/** Runs the validations that apply only to new schemas, as configured. Throws RegistryError. */
export async function validateNewSchema(call: RestCall, candidate: CandidateSchema): Promise<void> {
  const { state } = call;
  const { validateNewSchemas, validateFields } = state.effectiveConfig(candidate.subject);
  const strictness: Strictness = validateNewSchemas === true ? 'strict' : 'default';
  try {
    if (validateNewSchemas !== false)
      await call.memoize(`${strictness} ${candidate.key}`, () =>
        call.runStep(() => candidate.parsed.validate?.(strictness)),
      );
    const internal = validateFields === true && candidate.type === 'JSON' ? candidate.parsed.fieldNames : [];
    const name = internal.find((field) => field.startsWith('$$'));
    if (name !== undefined) throw new InvalidSchemaError(`With validateFields, no field begins with $$: ${name}`);
  } catch (error) {
    throw toRegistryError(error, candidate);
  }
}

/** The schema as a registration would store it: with the metadata and rules of the config, and of the latest version. */
export function withInheritedMetadata({ state }: RestCall, candidate: CandidateSchema): CandidateSchema {
  const config = state.effectiveConfig(candidate.subject);
  const previous = state.versions(candidate.subject, false).at(-1);
  const { metadata, ruleSet, isExplicit } = candidate;
  const mergeWithConfig = (defaults: string, value: JsonObject | undefined, overrides: string) =>
    mergeMetadata(mergeMetadata(getObjectField(config, defaults), value), getObjectField(config, overrides));
  return {
    ...candidate,
    metadata: mergeWithConfig(
      'defaultMetadata',
      isExplicit.metadata ? metadata : withoutVersion(previous?.metadata),
      'overrideMetadata',
    ),
    ruleSet: mergeWithConfig('defaultRuleSet', isExplicit.ruleSet ? ruleSet : previous?.ruleSet, 'overrideRuleSet'),
  };
}

const hashOfParts = ({ metadata, ruleSet }: SchemaContent, references: SchemaContent['references']): string =>
  guidOf({ text: '', references, metadata: withoutVersion(metadata), ruleSet });

/** Finds the newest of the versions that has the same schema. A version in the metadata counts only when the client has sent one. */
export async function findMatchingVersion(
  call: RestCall,
  candidate: CandidateSchema,
  versions: readonly StoredSchema[],
): Promise<StoredSchema | undefined> {
  const requestedVersion = propertyOf(candidate.metadata, VERSION_PROPERTY);
  const eligible = versions.toReversed().filter(({ type, metadata, version }) => {
    return (
      type === candidate.type &&
      (requestedVersion === undefined ||
        requestedVersion === (propertyOf(metadata, VERSION_PROPERTY) ?? String(version)))
    );
  });
  const parts = hashOfParts(candidate, candidate.references);
  const same = eligible.find(
    (stored) => stored.text === candidate.text && hashOfParts(stored, stored.references) === parts,
  );
  if (same !== undefined || candidate.references.length > 0 || candidate.type !== 'AVRO') return same;
  // Avro clients in Java send a schema with the text of all schemas that it refers to.
  const resolve = (parsed: ParsedSchema): Promise<string> => call.runStep(() => parsed.formatted('resolved'));
  for (const stored of eligible.filter(({ references }) => references.length > 0)) {
    const resolved = await call.memoize(`resolve ${candidate.key}`, () => resolve(candidate.parsed));
    const isSame = async (): Promise<boolean> =>
      (await resolve(await call.runSteps(call.schemas.getInSteps(stored)))) === resolved;
    if (await call.memoize(`equals ${candidate.key} ${stored.guid}`, isSame)) return stored;
  }
  return undefined;
}
