import type { JsonObject } from '../../common/base/json-object.ts';
import { incompatible, invalidSchema, notPermitted, RegistryError } from '../errors.ts';
import { guidOf } from '../guid.ts';
import { contextRecord, type SchemasRecord, schemaRecord, schemaTombstone } from '../store/records.ts';
import type { StoredSchema } from '../store/state.ts';
import { contextOf } from '../subject-names.ts';
import type { RestCall, WriteResult } from './call.ts';
import {
  type CandidateSchema,
  findMatchingVersion,
  LATEST_VERSION,
  NO_ID,
  NO_VERSION,
  parseCandidate,
  validateNewSchema,
  withInheritedMetadata,
} from './candidates.ts';
import { compatibilityErrors } from './compatibility.ts';
import { schemaFields } from './lookups.ts';
import { propertyOf, VERSION_PROPERTY, withVersion } from './metadata.ts';
import { checkWritable } from './removal.ts';
import { asInteger, optional } from './request-fields.ts';

const MAX_VERSIONS = 10_000;
const MAX_TOTAL_LENGTH = 256 * 1024 * 1024;
const MAX_ID = 2 ** 31 - 1;
const INHERITED_CONFIG_FIELDS = ['defaultMetadata', 'overrideMetadata', 'defaultRuleSet', 'overrideRuleSet'];

/** Registers a schema as the next version of a subject. An already registered schema returns its existing version. */
export async function register(call: RestCall): Promise<WriteResult> {
  const body = await call.runStep(() => call.body);
  const { state, validSubject: subject } = call;
  const isImport = checkMode(call, (optional(body, 'id', asInteger) ?? NO_ID) > NO_ID);
  const all = state.versions(subject, true);
  const liveVersions = all.filter(({ isDeleted }) => !isDeleted);
  const requested = await parseCandidate(call, { subject, previous: isImport ? undefined : liveVersions.at(-1) });
  const candidate = isImport ? requested : withInheritedMetadata(call, requested);
  const existing = await findRegistered(call, requested, candidate, liveVersions);
  if (existing !== undefined) return { records: [], body: await registerResponse(call, existing) };
  checkLimits(call, candidate, all.length);
  const nextVersion = (all.at(-1)?.version ?? 0) + 1;
  const version = candidate.version > 0 ? candidate.version : nextVersion;
  if (!isImport) {
    await validateNewSchema(call, candidate);
    const problems = await compatibilityErrors(call, candidate, liveVersions);
    if (problems.length > 0) throw incompatible(subject, problems);
    if (version !== nextVersion) throw invalidSchema('Version is not one more than previous version');
  }
  const { parsed, key, isExplicit, ...parts } = candidate;
  // The version in the metadata makes the schema differ from an earlier version with the same text.
  const metadataSource = isExplicit.metadata ? candidate : liveVersions.at(-1);
  const hasVersionProperty =
    !isImport &&
    (candidate.version !== NO_VERSION || propertyOf(metadataSource?.metadata, VERSION_PROPERTY) !== undefined);
  const content = { ...parts, metadata: hasVersionProperty ? withVersion(parts.metadata, version) : parts.metadata };
  const withoutId = { ...content, version, guid: guidOf(content), isDeleted: false };
  const schema = { ...withoutId, id: idFor(call, withoutId) };
  return {
    records: [...prerequisiteRecords(call, schema, all), schemaRecord(schema)],
    body: await registerResponse(call, schema),
  };
}

/** Returns true in import mode, in which clients choose ids and versions. */
function checkMode(call: RestCall, hasId: boolean): boolean {
  const { state, subject } = call;
  checkWritable(call, subject);
  const mode = state.effectiveMode(subject);
  if (hasId && mode !== 'IMPORT') throw notPermitted(`Subject ${subject} is not in import mode`);
  if (!hasId && mode !== 'READWRITE') throw notPermitted(`Subject ${subject} is not in read-write mode`);
  return mode === 'IMPORT';
}

/** The version that has the schema, among those that the request allows: all, the latest one, or the one that it names. */
async function findRegistered(
  call: RestCall,
  requested: CandidateSchema,
  inherited: CandidateSchema,
  liveVersions: readonly StoredSchema[],
): Promise<StoredSchema | undefined> {
  const allowed = (requested.version === LATEST_VERSION ? liveVersions.slice(-1) : liveVersions).filter(
    ({ id, version }) => {
      return (
        (requested.id === NO_ID || requested.id === id) &&
        (requested.version <= NO_VERSION || requested.version === version)
      );
    },
  );
  const config = call.state.effectiveConfig(requested.subject);
  const exactMatch = INHERITED_CONFIG_FIELDS.some((part) => part in config)
    ? undefined
    : await findMatchingVersion(call, requested, allowed);
  return exactMatch ?? findMatchingVersion(call, inherited, allowed);
}

function checkLimits({ state }: RestCall, { text }: CandidateSchema, versionCount: number): void {
  if (versionCount >= MAX_VERSIONS) throw notPermitted(`A subject can have at most ${MAX_VERSIONS} versions`);
  if (state.textLength + text.length > MAX_TOTAL_LENGTH) {
    throw notPermitted(`All schemas together can have at most ${MAX_TOTAL_LENGTH} characters`);
  }
}

/** The id of a schema that the context knows already, the one that the client chose, or the next one. */
function idFor({ state }: RestCall, { subject, guid, id, type }: StoredSchema): number {
  const context = contextOf(subject);
  // The type is no part of a GUID, and some texts are valid in two formats.
  const isSame = (owner: StoredSchema): boolean => owner.guid === guid && owner.type === type;
  if (id === NO_ID) {
    const next = state.findById(state.idOf(guid, context) ?? NO_ID, context).find(isSame)?.id ?? state.nextId(context);
    if (next > MAX_ID)
      throw notPermitted(`The context ${context} has no ids left: a schema was imported with id ${MAX_ID}`);
    return next;
  }
  if (!state.findById(id, context).every(isSame))
    throw notPermitted(`Overwrite new schema with id ${id} is not permitted.`);
  return id;
}

/**
 * The records that precede a new version: its context, and tombstones for soft-deleted versions with the same schema.
 */
function prerequisiteRecords(
  { state }: RestCall,
  schema: StoredSchema,
  versions: readonly StoredSchema[],
): SchemasRecord[] {
  const context = contextOf(schema.subject);
  const overwritten = versions.find(({ version }) => version === schema.version);
  if (
    overwritten !== undefined &&
    overwritten.guid !== schema.guid &&
    state.referencedBy(overwritten, true).length > 0
  ) {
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
    ...replaced.filter((old) => state.referencedBy(old, true).length === 0).map(schemaTombstone),
  ];
}

/**
 * Serializers take the rules from this response, and use its text in place of their own. So base64 Protobuf is returned
 * in base64.
 */
async function registerResponse(call: RestCall, schema: StoredSchema): Promise<JsonObject> {
  const requested = call.body['schema'];
  const isSerialized =
    schema.type === 'PROTOBUF' && typeof requested === 'string' && /^[A-Za-z0-9+/]+=*$/.test(requested.trim());
  const content = await schemaFields(call, schema);
  return {
    id: schema.id,
    version: schema.version,
    ...content,
    ...(isSerialized && call.queryParam('format') === '' ? { schema: requested } : {}),
  };
}

/** Tells whether a registration would accept a schema after these versions. */
export async function checkCompatibility(call: RestCall, versions: readonly StoredSchema[]): Promise<unknown> {
  const isVerbose = call.queryFlag('verbose');
  const toResponse = (messages: readonly string[]) => {
    return { is_compatible: messages.length === 0, messages: isVerbose ? messages : undefined };
  };
  try {
    const candidate = withInheritedMetadata(call, await parseCandidate(call, { subject: call.subject }));
    await validateNewSchema(call, candidate);
    return toResponse(await compatibilityErrors(call, candidate, versions));
  } catch (error) {
    if (isVerbose && error instanceof RegistryError && error.code === 42201) return toResponse([error.message]);
    throw error;
  }
}
