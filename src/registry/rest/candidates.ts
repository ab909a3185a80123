import type { JsonObject } from '../../base/json-object.ts';
import { invalidSchema, notSupported, schemaTooLarge } from '../errors.ts';
import { guidOf, type SchemaContent } from '../guid.ts';
import { objectIn } from '../json.ts';
import type { StoredSchema } from '../store/state.ts';
import { InvalidSchemaError, MAX_TEXT_LENGTH, type ParsedSchema, type Strictness } from '../types.ts';
import type { Call } from './call.ts';
import { merged, propertyOf, VERSION_PROPERTY, withoutVersion } from './metadata.ts';
import {
  asFlag,
  asInteger,
  asMetadata,
  asRuleSet,
  asSchemaText,
  asText,
  optional,
  referencesIn,
} from './request-fields.ts';

/** A schema that a client sent to register it, to find it, or to compare it. */
export interface Candidate extends Omit<StoredSchema, 'isDeleted' | 'guid'> {
  readonly parsed: ParsedSchema;
  /**
   * The key for `RestCall.memoize`. Two candidates of a request have the same key when their parsed schemas are the
   * same.
   */
  readonly key: string;
  /** True when the request has the field, even an empty one. It is then not inherited from the latest version. */
  readonly hasOwn: Readonly<Record<'metadata' | 'ruleSet', boolean>>;
}

/** Limits the longest step, because one step may have to process the whole text. */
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
export async function candidateOf(call: Call, { subject, previous }: CandidateOptions): Promise<Candidate> {
  const body = await call.step(() => call.body);
  refuseTagChanges(body);
  const sentText = optional(body, 'schema', asSchemaText) ?? '';
  const base = sentText.trim() === '' ? previous : undefined;
  const type = base?.type ?? (optional(body, 'schemaType', asText) || 'AVRO');
  const sentReferences = base?.references ?? referencesIn(body);
  const id = Math.max(NO_ID, optional(body, 'id', asInteger) ?? NO_ID);
  const version = Math.max(LATEST_VERSION, optional(body, 'version', asInteger) ?? NO_VERSION);
  const sent = { metadata: optional(body, 'metadata', asMetadata), ruleSet: optional(body, 'ruleSet', asRuleSet) };
  if (sentReferences === undefined) {
    throw invalidSchema('Each reference needs a name and a subject, which are texts, and a version, which is a number');
  }
  const text = base?.text ?? sentText;
  if (text.trim() === '') throw invalidSchema('Empty schema');
  if (text.length > MAX_SCHEMA_LENGTH) {
    throw schemaTooLarge(`it has ${text.length} characters, at most ${MAX_SCHEMA_LENGTH} are allowed`);
  }
  const request = { subject, version, id, type, text, references: sentReferences };
  try {
    const referenced = sentReferences.map((reference) => call.schemas.referenced(subject, reference));
    const key = [subject, base?.guid, ...referenced.map(({ guid }) => guid)].join(' ');
    const parsed = await call.once(`parse ${key}`, () =>
      call.steps(call.schemas.parse(type, text, subject, sentReferences)),
    );
    const isNormalized = call.isSet('normalize') || call.state.effectiveConfig(subject)['normalize'] === true;
    const stored = isNormalized
      ? await call.once(`normalize ${key}`, () => normalize(call, parsed))
      : parsed.canonicalText;
    if (stored.length > MAX_TEXT_LENGTH) {
      throw schemaTooLarge(
        `it has ${stored.length} characters as it is stored, at most ${MAX_TEXT_LENGTH} are allowed`,
      );
    }
    const references = sentReferences.map((reference, i) => ({
      ...reference,
      version: referenced[i]?.version ?? reference.version,
    }));
    return {
      ...request,
      parsed,
      key,
      text: stored,
      references,
      metadata: objectIn(sent, 'metadata'),
      ruleSet: objectIn(sent, 'ruleSet'),
      hasOwn: { metadata: sent.metadata !== undefined, ruleSet: sent.ruleSet !== undefined },
    };
  } catch (error) {
    throw refusalOf(error, request);
  }
}

function normalize(call: Call, parsed: ParsedSchema): Promise<string> {
  const work = parsed.normalizedInSteps?.();
  return work === undefined ? call.step(() => parsed.normalizedText) : call.steps(work);
}

function refuseTagChanges(body: JsonObject): void {
  for (const field of ['schemaTagsToAdd', 'schemaTagsToRemove']) {
    const tags = body[field] ?? [];
    if (!Array.isArray(tags) || tags.length > 0) throw notSupported(field, 'Write the tags into the schema');
  }
  if (optional(body, 'propagateSchemaTags', asFlag))
    throw notSupported('propagateSchemaTags', 'Write the tags into the schema');
}

function refusalOf(
  error: unknown,
  request: Omit<Candidate, 'parsed' | 'key' | 'hasOwn' | 'metadata' | 'ruleSet'>,
): unknown {
  if (!(error instanceof InvalidSchemaError)) return error;
  const { subject, version, id, type, text, references } = request;
  const list = `[${references.map((r) => `{name='${r.name}', subject='${r.subject}', version=${r.version}}`).join(', ')}]`;
  const fields = `subject=${subject},version=${version},id=${id},schemaType=${type},references=${list}`;
  const received = `{${fields},metadata=null,ruleSet=null,schema=${text}}`;
  return invalidSchema(`Invalid schema ${received} with refs ${list} of type ${type}, details: ${error.message}`);
}

/** Applies the rules that only new schemas must keep, as far as the config asks for them. Throws RegistryError. */
export async function checkNew(call: Call, candidate: Candidate): Promise<void> {
  const { state } = call;
  const { validateNewSchemas, validateFields } = state.effectiveConfig(candidate.subject);
  const strictness: Strictness = validateNewSchemas === true ? 'strict' : 'usual';
  try {
    if (validateNewSchemas !== false)
      await call.once(`${strictness} ${candidate.key}`, () => call.step(() => candidate.parsed.validate?.(strictness)));
    const internal = validateFields === true && candidate.type === 'JSON' ? candidate.parsed.fieldNames : [];
    const name = internal.find((field) => field.startsWith('$$'));
    if (name !== undefined) throw new InvalidSchemaError(`With validateFields, no field begins with $$: ${name}`);
  } catch (error) {
    throw refusalOf(error, candidate);
  }
}

/** The schema as a registration would store it: with the metadata and rules of the config, and of the latest version. */
export function inheriting({ state }: Call, candidate: Candidate): Candidate {
  const config = state.effectiveConfig(candidate.subject);
  const previous = state.versions(candidate.subject, false).at(-1);
  const { metadata, ruleSet, hasOwn } = candidate;
  const between = (defaults: string, own: JsonObject | undefined, overrides: string) =>
    merged(merged(objectIn(config, defaults), own), objectIn(config, overrides));
  return {
    ...candidate,
    metadata: between(
      'defaultMetadata',
      hasOwn.metadata ? metadata : withoutVersion(previous?.metadata),
      'overrideMetadata',
    ),
    ruleSet: between('defaultRuleSet', hasOwn.ruleSet ? ruleSet : previous?.ruleSet, 'overrideRuleSet'),
  };
}

const hashOfParts = ({ metadata, ruleSet }: SchemaContent, references: SchemaContent['references']): string =>
  guidOf({ text: '', references, metadata: withoutVersion(metadata), ruleSet });

/** Finds the newest of the versions that has the same schema. A version in the metadata counts only when the client has sent one. */
export async function sameVersion(
  call: Call,
  candidate: Candidate,
  versions: readonly StoredSchema[],
): Promise<StoredSchema | undefined> {
  const wanted = propertyOf(candidate.metadata, VERSION_PROPERTY);
  const possible = versions.toReversed().filter(({ type, metadata, version }) => {
    return (
      type === candidate.type &&
      (wanted === undefined || wanted === (propertyOf(metadata, VERSION_PROPERTY) ?? String(version)))
    );
  });
  const parts = hashOfParts(candidate, candidate.references);
  const same = possible.find(
    (known) => known.text === candidate.text && hashOfParts(known, known.references) === parts,
  );
  if (same !== undefined || candidate.references.length > 0 || candidate.type !== 'AVRO') return same;
  // Avro clients in Java send a schema with the text of all schemas that it refers to.
  const resolve = (parsed: ParsedSchema): Promise<string> => call.step(() => parsed.formatted('resolved'));
  for (const known of possible.filter(({ references }) => references.length > 0)) {
    const resolved = await call.once(`resolve ${candidate.key}`, () => resolve(candidate.parsed));
    const isSame = async (): Promise<boolean> =>
      (await resolve(await call.steps(call.schemas.inSteps(known)))) === resolved;
    if (await call.once(`equals ${candidate.key} ${known.guid}`, isSame)) return known;
  }
  return undefined;
}
