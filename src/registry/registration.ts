import type { Call, Decision } from './call.ts';
import { type Candidate, candidateOf, sameVersion } from './candidates.ts';
import { isTransitive, problemsBetween } from './compatibility.ts';
import { incompatible, invalidSchema, notPermitted, RegistryError } from './errors.ts';
import { contextRecord, type SchemasRecord, schemaRecord, schemaTombstone } from './records.ts';
import type { StoredSchema } from './state.ts';
import { contextOf } from './subject-names.ts';

const MAX_VERSIONS = 10_000;
const MAX_TOTAL_LENGTH = 256 * 1024 * 1024;

/** Registers a schema as the next version of a subject. The same schema again gets the version that exists. */
export async function register(call: Call): Promise<Decision> {
  const { state, validSubject: subject, body } = call;
  const isImport = checkMode(call, (body['id'] ?? -1) !== -1);
  const all = state.versions(subject, true);
  const present = all.filter(({ isDeleted }) => !isDeleted);
  const candidate = candidateOf(call, body, isImport ? undefined : { previous: present.at(-1) });
  if (candidate.version === 0) {
    const same = sameVersion(call, candidate, false);
    if (same !== undefined && (candidate.id < 0 || candidate.id === same.id))
      return { records: [], body: registered(same) };
  }
  checkLimits(call, candidate, all.length);
  if (!isImport) {
    const problems = await problemsWith(call, candidate, present);
    if (problems.length > 0) throw incompatible(subject, problems);
  }
  const nextVersion = (all.at(-1)?.version ?? 0) + 1;
  const version = candidate.version > 0 ? candidate.version : nextVersion;
  if (!isImport && version !== nextVersion) throw invalidSchema('Version is not one more than previous version');
  const { parsed, ...content } = candidate;
  const schema = { ...content, version, id: idFor(call, candidate), isDeleted: false };
  return {
    records: [...recordsBefore(call, schema, all), schemaRecord(schema)],
    body: registered(schema),
  };
}

/** Returns true in import mode, in which clients choose ids and versions. */
function checkMode({ state, subject }: Call, hasId: boolean): boolean {
  const mode = state.effectiveMode(subject);
  if (mode.startsWith('READONLY')) throw notPermitted(`Subject ${subject} is in read-only mode`);
  if (hasId && mode !== 'IMPORT') throw notPermitted(`Subject ${subject} is not in import mode`);
  if (!hasId && mode !== 'READWRITE') throw notPermitted(`Subject ${subject} is not in read-write mode`);
  return mode === 'IMPORT';
}

function checkLimits({ state }: Call, { text }: Candidate, versionCount: number): void {
  if (versionCount >= MAX_VERSIONS) throw notPermitted(`A subject can have at most ${MAX_VERSIONS} versions`);
  if (state.textLength + text.length > MAX_TOTAL_LENGTH) {
    throw notPermitted(`All schemas together can have at most ${MAX_TOTAL_LENGTH} characters`);
  }
}

/** Compares a schema with the versions that the compatibility level names, the latest one first. */
export async function problemsWith(
  call: Call,
  { parsed, subject }: Candidate,
  versions: readonly StoredSchema[],
): Promise<string[]> {
  const config = call.state.effectiveConfig(subject);
  const level = String(config['compatibilityLevel']);
  if (level === 'NONE') return [];
  for (const schema of isTransitive(level) ? versions.toReversed() : versions.slice(-1)) {
    const problems = problemsBetween(parsed, { version: schema.version, parsed: call.schemas.of(schema) }, level);
    const validatesFields = config['validateFields'] === true;
    if (problems.length > 0) return [...problems, `{validateFields: '${validatesFields}', compatibility: '${level}'}`];
    await call.pause();
  }
  return [];
}

/** The id of a schema that the context knows already, the one that the client chose, or the next one. */
function idFor({ state }: Call, { subject, guid, id }: Candidate): number {
  const context = contextOf(subject);
  const known = state.idOf(guid, context);
  if (id < 0) return known ?? state.nextId(context);
  const [owner] = state.withId(id, context);
  if (owner !== undefined && owner.guid !== guid) {
    throw notPermitted(`Overwrite new schema with id ${id} is not permitted.`);
  }
  return id;
}

/** The records that belong to a new version: its context, and the end of deleted versions with the same schema. */
function recordsBefore({ state }: Call, schema: StoredSchema, versions: readonly StoredSchema[]): SchemasRecord[] {
  const context = contextOf(schema.subject);
  const replaced = versions.filter(({ isDeleted, id, version }) => {
    return isDeleted && id === schema.id && version < schema.version;
  });
  return [
    ...(state.contexts.includes(context) ? [] : [contextRecord(context)]),
    // An import may take the place of a version.
    ...versions.filter(({ version }) => version === schema.version).map(schemaTombstone),
    ...replaced.filter((old) => state.usersOf(old, true).length === 0).map(schemaTombstone),
  ];
}

// The text is left out: clients in Python would keep it in place of their own, which has another form for Protobuf.
const registered = ({ id, version, guid }: StoredSchema) => ({ id, version, guid });

/** Compares a schema with versions of a subject, without registering it. */
export async function checkCompatibility(call: Call, versions: readonly StoredSchema[]): Promise<unknown> {
  const isVerbose = call.isSet('verbose');
  const answer = (messages: readonly string[]) => {
    return { is_compatible: messages.length === 0, messages: isVerbose ? messages : undefined };
  };
  try {
    return answer(await problemsWith(call, candidateOf(call, call.body), versions));
  } catch (error) {
    if (isVerbose && error instanceof RegistryError && error.code === 42201) return answer([error.message]);
    throw error;
  }
}
