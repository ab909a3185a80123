import { getOrInsert } from '../../base/get-or-insert.ts';
import { isObject, type JsonObject } from '../../base/json-object.ts';
import { RegistryError, schemaNotFound, subjectNotFound, versionNotFound } from '../errors.ts';
import type { StoredSchema } from '../store/state.ts';
import { contextOf, inContext, referencedSubject, startsWith } from '../subject-names.ts';
import { type Call, PlainText } from './call.ts';
import { candidateOf, inheriting, sameVersion } from './candidates.ts';
import { propertyOf } from './metadata.ts';
import { RULE_LISTS } from './request-fields.ts';

const MAX_LISTED_SCHEMAS = 1000;

/** The text of a schema, in the form that the query names. */
async function textOf(call: Call, schema: StoredSchema): Promise<string> {
  const format = call.text('format');
  if (format === '') return schema.text;
  const parsed = await call.steps(call.schemas.inSteps(schema));
  const work = parsed.formattedInSteps?.(format);
  return work === undefined ? call.step(() => parsed.formatted(format)) : call.steps(work);
}

/** The parts of a schema that do not depend on its subject. Parts without a value are not sent. */
export async function contentOf(call: Call, schema: StoredSchema): Promise<JsonObject> {
  const { guid, type, metadata, ruleSet } = schema;
  const isQualified = call.text('referenceFormat') === 'qualified';
  const references = schema.references.map((reference) => {
    return isQualified ? { ...reference, subject: referencedSubject(schema.subject, reference.subject) } : reference;
  });
  const text = await textOf(call, schema);
  return {
    guid,
    schemaType: type,
    references: references.length === 0 ? undefined : references,
    metadata,
    ruleSet,
    schema: text,
  };
}

async function whole(call: Call, schema: StoredSchema): Promise<JsonObject> {
  const { subject, version, id, isDeleted } = schema;
  return { subject, version, id, ...(await contentOf(call, schema)), ...(isDeleted ? { deleted: true } : {}) };
}

export function listSubjects(call: Call): string[] {
  const isOnlyDeleted = call.isSet('deletedOnly');
  const schemas = call.state
    .schemas(isOnlyDeleted || call.isSet('deleted'))
    .filter(startsWith(inContext(call.context, call.text('subjectPrefix')) || ':*:'))
    .filter(({ isDeleted }) => isDeleted || !isOnlyDeleted);
  return call.page([...new Set(schemas.map(({ subject }) => subject))]);
}

/** The versions of a subject that exists. */
function versionsOf(call: Call, includeDeleted: boolean): StoredSchema[] {
  const versions = call.state.versions(call.subject, includeDeleted);
  if (versions.length === 0) throw subjectNotFound(call.subject);
  return versions;
}

export function listVersions(call: Call): number[] {
  const isOnlyDeleted = call.isSet('deletedOnly');
  const versions = versionsOf(call, isOnlyDeleted || call.isSet('deleted'));
  if (call.isSet('deletedAsNegative')) {
    return call.page(
      call.state.versions(call.subject, true).map(({ version, isDeleted }) => (isDeleted ? -version : version)),
    );
  }
  return call.page(versions.filter(({ isDeleted }) => isDeleted || !isOnlyDeleted).map(({ version }) => version));
}

/** The version that the path names, from the first of the subjects that has it. */
export function findVersion(
  call: Call,
  includeDeleted = call.isSet('deleted'),
  subjects = call.state.namesakesOf(call.subject),
): StoredSchema {
  const { version } = call;
  for (const subject of subjects) {
    const schema = call.state
      .versions(subject, includeDeleted)
      .findLast((known) => version === -1 || known.version === version);
    if (schema !== undefined) return schema;
  }
  versionsOf(call, includeDeleted);
  throw versionNotFound(version);
}

export const getVersion = (call: Call): Promise<JsonObject> => whole(call, findVersion(call));
export const getVersionText = async (call: Call): Promise<PlainText> =>
  new PlainText(await textOf(call, findVersion(call)));

/** The ids of the schemas that refer to a version. */
export function listUsers(call: Call): number[] {
  const users = call.state.usersOf(findVersion(call, true), call.isSet('deleted'));
  return call.page([...new Set(users.map(({ id }) => id))]);
}

/** Finds the version of a subject that has the schema in the body. */
export async function findSchema(call: Call): Promise<JsonObject> {
  const includeDeleted = call.isSet('deleted');
  for (const subject of call.state.namesakesOf(call.subject)) {
    const versions = call.state.versions(subject, includeDeleted);
    if (versions.length === 0) continue;
    const sent = await candidateOf(call, { subject }).catch((error: unknown) => {
      // The references of the schema may be missing in another context.
      if (subject === call.subject || !(error instanceof RegistryError)) throw error;
    });
    const found =
      sent &&
      ((await sameVersion(call, sent, versions)) ?? (await sameVersion(call, inheriting(call, sent), versions)));
    if (found) return whole(call, found);
  }
  versionsOf(call, includeDeleted);
  throw schemaNotFound();
}

/** The latest version whose metadata has all properties of the query. */
export function findByMetadata(call: Call): Promise<JsonObject> {
  const values = call.texts('value');
  const keys = call.texts('key');
  const found = versionsOf(call, call.isSet('deleted')).findLast(({ metadata }) => {
    return isObject(metadata?.['properties']) && keys.every((key, i) => propertyOf(metadata, key) === values[i]);
  });
  if (found === undefined) throw schemaNotFound();
  return whole(call, found);
}

export async function listSchemas(call: Call): Promise<PlainText> {
  const { state } = call;
  const isLatestOnly = call.isSet('latestOnly');
  const ruleType = call.text('ruleType');
  const hasPrefix = startsWith(inContext(call.context, call.text('subjectPrefix')));
  const aliasesOf = new Map<string, string[]>();
  for (const alias of call.isSet('aliases') ? state.aliases.filter((subject) => hasPrefix({ subject })) : []) {
    getOrInsert(aliasesOf, state.resolveAlias(alias), () => []).push(alias);
  }
  const listed = state
    .schemas(call.isSet('deleted'))
    .filter((schema) => hasPrefix(schema) || aliasesOf.has(schema.subject))
    .filter(({ subject }, i, schemas) => !isLatestOnly || schemas[i + 1]?.subject !== subject)
    .filter((schema) => ruleType === '' || hasRuleOfType(schema, ruleType));
  const answers: string[] = [];
  for (const schema of call.page(listed, MAX_LISTED_SCHEMAS)) {
    const answer = { ...(await whole(call, schema)), aliases: aliasesOf.get(schema.subject) };
    answers.push(await call.step(() => JSON.stringify(answer)));
  }
  return new PlainText(`[${answers.join(',')}]`);
}

function hasRuleOfType({ ruleSet }: StoredSchema, type: string): boolean {
  return [...RULE_LISTS.keys()]
    .flatMap((list) => ruleSet?.[list])
    .some((rule) => isObject(rule) && rule['type'] === type);
}

/** The versions with an id. Ids are counted in each context, which the query can name by a subject. */
function withId(call: Call): readonly StoredSchema[] {
  return call.state.withIdFor(call.id, call.subjectOf(call.text('subject')));
}

function findById(call: Call): StoredSchema {
  const subjects = call.state.namesakesOf(call.subjectOf(call.text('subject')));
  const versions = withId(call);
  const schema = versions.find(({ subject }) => subjects.includes(subject)) ?? versions[0];
  if (schema === undefined) throw schemaNotFound(call.id);
  return schema;
}

export async function getById(call: Call): Promise<JsonObject> {
  const schema = findById(call);
  const { subject, version } = schema;
  const maxId = call.isSet('fetchMaxId') ? call.state.nextId(contextOf(subject)) - 1 : undefined;
  return { ...(call.text('subject') === '' ? {} : { subject, version }), ...(await contentOf(call, schema)), maxId };
}

export const getTextById = async (call: Call): Promise<PlainText> => new PlainText(await textOf(call, findById(call)));

export function listVersionsOfId(call: Call): { subject: string; version: number }[] {
  const versions = withId(call);
  if (versions.length === 0) throw schemaNotFound();
  return call.page(
    versions
      .filter(({ isDeleted }) => call.isSet('deleted') || !isDeleted)
      .map(({ subject, version }) => ({ subject, version }))
      .sort((a, b) => (a.subject === b.subject ? a.version - b.version : a.subject < b.subject ? -1 : 1)),
  );
}

export const listSubjectsOfId = (call: Call): string[] => [
  ...new Set(listVersionsOfId(call).map(({ subject }) => subject)),
];

/** The contexts that have a schema, and its id in each. */
export function listIdsOfGuid(call: Call): { context: string; id: number }[] {
  return call.state.contexts.flatMap((context) => {
    const id = call.state.idOf(call.parameter(0), context);
    return id === undefined ? [] : [{ context, id }];
  });
}

export function getByGuid(call: Call): Promise<JsonObject> {
  const [schema] = call.state.withGuid(call.parameter(0), call.context);
  if (schema === undefined) throw schemaNotFound(call.parameter(0));
  return contentOf(call, schema);
}
