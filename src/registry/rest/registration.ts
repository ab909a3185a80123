import type { JsonObject } from '../../base/json-object.ts';
import { incompatible, invalidSchema, notPermitted, RegistryError } from '../errors.ts';
import { guidOf } from '../guid.ts';
import { contextRecord, type SchemasRecord, schemaRecord, schemaTombstone } from '../store/records.ts';
import type { StoredSchema } from '../store/state.ts';
import { contextOf } from '../subject-names.ts';
import type { Call, Decision } from './call.ts';
import {
  type Candidate,
  candidateOf,
  checkNew,
  inheriting,
  LATEST_VERSION,
  NO_ID,
  NO_VERSION,
  sameVersion,
} from './candidates.ts';
import { problemsWith } from './compatibility.ts';
import { contentOf } from './lookups.ts';
import { propertyOf, VERSION_PROPERTY, withVersion } from './metadata.ts';
import { checkWritable } from './removal.ts';
import { asInteger, optional } from './request-fields.ts';

const MAX_VERSIONS = 10_000;
const MAX_TOTAL_LENGTH = 256 * 1024 * 1024;
const MAX_ID = 2 ** 31 - 1;
const CONFIG_PARTS = ['defaultMetadata', 'overrideMetadata', 'defaultRuleSet', 'overrideRuleSet'];

/** Registers a schema as the next version of a subject. The same schema again gets the version that exists. */
export async function register(call: Call): Promise<Decision> {
  const body = await call.step(() => call.body);
  const { state, validSubject: subject } = call;
  const isImport = checkMode(call, (optional(body, 'id', asInteger) ?? NO_ID) > NO_ID);
  const all = state.versions(subject, true);
  const present = all.filter(({ isDeleted }) => !isDeleted);
  const sent = await candidateOf(call, { subject, previous: isImport ? undefined : present.at(-1) });
  const candidate = isImport ? sent : inheriting(call, sent);
  const same = await registeredAlready(call, sent, candidate, present);
  if (same !== undefined) return { records: [], body: await answerOf(call, same) };
  checkLimits(call, candidate, all.length);
  const nextVersion = (all.at(-1)?.version ?? 0) + 1;
  const version = candidate.version > 0 ? candidate.version : nextVersion;
  if (!isImport) {
    await checkNew(call, candidate);
    const problems = await problemsWith(call, candidate, present);
    if (problems.length > 0) throw incompatible(subject, problems);
    if (version !== nextVersion) throw invalidSchema('Version is not one more than previous version');
  }
  const { parsed, key, hasOwn, ...parts } = candidate;
  // The version in the metadata makes the schema differ from an earlier version with the same text.
  const marked = hasOwn.metadata ? candidate : present.at(-1);
  const isMarked =
    !isImport && (candidate.version !== NO_VERSION || propertyOf(marked?.metadata, VERSION_PROPERTY) !== undefined);
  const content = { ...parts, metadata: isMarked ? withVersion(parts.metadata, version) : parts.metadata };
  const unnumbered = { ...content, version, guid: guidOf(content), isDeleted: false };
  const schema = { ...unnumbered, id: idFor(call, unnumbered) };
  return { records: [...recordsBefore(call, schema, all), schemaRecord(schema)], body: await answerOf(call, schema) };
}

/** Returns true in import mode, in which clients choose ids and versions. */
function checkMode(call: Call, hasId: boolean): boolean {
  const { state, subject } = call;
  checkWritable(call, subject);
  const mode = state.effectiveMode(subject);
  if (hasId && mode !== 'IMPORT') throw notPermitted(`Subject ${subject} is not in import mode`);
  if (!hasId && mode !== 'READWRITE') throw notPermitted(`Subject ${subject} is not in read-write mode`);
  return mode === 'IMPORT';
}

/** The version that has the schema, among those that the request allows: all, the latest one, or the one that it names. */
async function registeredAlready(
  call: Call,
  sent: Candidate,
  inherited: Candidate,
  present: readonly StoredSchema[],
): Promise<StoredSchema | undefined> {
  const allowed = (sent.version === LATEST_VERSION ? present.slice(-1) : present).filter(({ id, version }) => {
    return (sent.id === NO_ID || sent.id === id) && (sent.version <= NO_VERSION || sent.version === version);
  });
  const config = call.state.effectiveConfig(sent.subject);
  const asSent = CONFIG_PARTS.some((part) => part in config) ? undefined : await sameVersion(call, sent, allowed);
  return asSent ?? sameVersion(call, inherited, allowed);
}

function checkLimits({ state }: Call, { text }: Candidate, versionCount: number): void {
  if (versionCount >= MAX_VERSIONS) throw notPermitted(`A subject can have at most ${MAX_VERSIONS} versions`);
  if (state.textLength + text.length > MAX_TOTAL_LENGTH) {
    throw notPermitted(`All schemas together can have at most ${MAX_TOTAL_LENGTH} characters`);
  }
}

/** The id of a schema that the context knows already, the one that the client chose, or the next one. */
function idFor({ state }: Call, { subject, guid, id, type }: StoredSchema): number {
  const context = contextOf(subject);
  // The type is no part of a GUID, and some texts are valid in two formats.
  const isSame = (owner: StoredSchema): boolean => owner.guid === guid && owner.type === type;
  if (id === NO_ID) {
    const next = state.withId(state.idOf(guid, context) ?? NO_ID, context).find(isSame)?.id ?? state.nextId(context);
    if (next > MAX_ID)
      throw notPermitted(`The context ${context} has no ids left: a schema was imported with id ${MAX_ID}`);
    return next;
  }
  if (!state.withId(id, context).every(isSame))
    throw notPermitted(`Overwrite new schema with id ${id} is not permitted.`);
  return id;
}

/**
 * The records that precede a new version: its context, and tombstones for soft-deleted versions with the same schema.
 */
function recordsBefore({ state }: Call, schema: StoredSchema, versions: readonly StoredSchema[]): SchemasRecord[] {
  const context = contextOf(schema.subject);
  const overwritten = versions.find(({ version }) => version === schema.version);
  if (overwritten !== undefined && overwritten.guid !== schema.guid && state.usersOf(overwritten, true).length > 0) {
    // The schemas that refer to it would change, and keep their ids.
    throw notPermitted(
      `Version ${schema.version} of ${schema.subject} cannot be replaced, because other schemas refer to it`,
    );
  }
  const replaced = versions.filter(({ isDeleted, id, version }) => {
    return isDeleted && id === schema.id && version < schema.version;
  });
  return [
    ...(state.contexts.includes(context) ? [] : [contextRecord(context)]),
    ...(overwritten === undefined ? [] : [schemaTombstone(overwritten)]),
    ...replaced.filter((old) => state.usersOf(old, true).length === 0).map(schemaTombstone),
  ];
}

/**
 * Serializers take the rules from this response, and use its text in place of their own. So base64 Protobuf is returned
 * in base64.
 */
async function answerOf(call: Call, schema: StoredSchema): Promise<JsonObject> {
  const sent = call.body['schema'];
  const isSerialized = schema.type === 'PROTOBUF' && typeof sent === 'string' && /^[A-Za-z0-9+/]+=*$/.test(sent.trim());
  const content = await contentOf(call, schema);
  return {
    id: schema.id,
    version: schema.version,
    ...content,
    ...(isSerialized && call.text('format') === '' ? { schema: sent } : {}),
  };
}

/** Tells whether a registration would accept a schema after these versions. */
export async function checkCompatibility(call: Call, versions: readonly StoredSchema[]): Promise<unknown> {
  const isVerbose = call.isSet('verbose');
  const answer = (messages: readonly string[]) => {
    return { is_compatible: messages.length === 0, messages: isVerbose ? messages : undefined };
  };
  try {
    const candidate = inheriting(call, await candidateOf(call, { subject: call.subject }));
    await checkNew(call, candidate);
    return answer(await problemsWith(call, candidate, versions));
  } catch (error) {
    if (isVerbose && error instanceof RegistryError && error.code === 42201) return answer([error.message]);
    throw error;
  }
}
