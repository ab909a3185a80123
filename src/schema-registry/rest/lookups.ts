import { getOrInsert } from '../../common/base/get-or-insert.ts';
import { isObject, type JsonObject } from '../../common/base/json-object.ts';
import { RegistryError, schemaNotFound, subjectNotFound, versionNotFound } from '../errors.ts';
import type { StoredSchema } from '../store/state.ts';
import { contextOf, inContext, referencedSubject, subjectPrefixFilter } from '../subject-names.ts';
import { PlainText, type RestCall } from './call.ts';
import { findMatchingVersion, parseCandidate, withInheritedMetadata } from './candidates.ts';
import { propertyOf } from './metadata.ts';
import { RULE_LISTS } from './request-fields.ts';

const MAX_LISTED_SCHEMAS = 1000;

/** The text of a schema, in the form that the query names. */
async function textOf(call: RestCall, schema: StoredSchema): Promise<string> {
  const format = call.queryParam('format');
  if (format === '') return schema.text;
  const parsed = await call.runSteps(call.schemas.getInSteps(schema));
  const task = parsed.formattedInSteps?.(format);
  return task === undefined ? call.runStep(() => parsed.formatted(format)) : call.runSteps(task);
}

/** The parts of a schema that do not depend on its subject. Parts without a value are not sent. */
export async function schemaFields(call: RestCall, schema: StoredSchema): Promise<JsonObject> {
  const { guid, type, metadata, ruleSet } = schema;
  const isQualified = call.queryParam('referenceFormat') === 'qualified';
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

async function versionResponse(call: RestCall, schema: StoredSchema): Promise<JsonObject> {
  const { subject, version, id, isDeleted } = schema;
  return { subject, version, id, ...(await schemaFields(call, schema)), ...(isDeleted ? { deleted: true } : {}) };
}

export function listSubjects(call: RestCall): string[] {
  const isOnlyDeleted = call.queryFlag('deletedOnly');
  const schemas = call.state
    .schemas(isOnlyDeleted || call.queryFlag('deleted'))
    .filter(subjectPrefixFilter(inContext(call.context, call.queryParam('subjectPrefix')) || ':*:'))
    .filter(({ isDeleted }) => isDeleted || !isOnlyDeleted);
  return call.paginate([...new Set(schemas.map(({ subject }) => subject))]);
}

/** The versions of a subject that exists. */
function versionsOf(call: RestCall, includeDeleted: boolean): StoredSchema[] {
  const versions = call.state.versions(call.subject, includeDeleted);
  if (versions.length === 0) throw subjectNotFound(call.subject);
  return versions;
}

export function listVersions(call: RestCall): number[] {
  const isOnlyDeleted = call.queryFlag('deletedOnly');
  const versions = versionsOf(call, isOnlyDeleted || call.queryFlag('deleted'));
  if (call.queryFlag('deletedAsNegative')) {
    return call.paginate(
      call.state.versions(call.subject, true).map(({ version, isDeleted }) => (isDeleted ? -version : version)),
    );
  }
  return call.paginate(versions.filter(({ isDeleted }) => isDeleted || !isOnlyDeleted).map(({ version }) => version));
}

/** The version that the path names, from the first of the subjects that has it. */
export function findVersion(
  call: RestCall,
  includeDeleted = call.queryFlag('deleted'),
  subjects = call.state.candidateSubjects(call.subject),
): StoredSchema {
  const { version } = call;
  for (const subject of subjects) {
    const schema = call.state
      .versions(subject, includeDeleted)
      .findLast((stored) => version === -1 || stored.version === version);
    if (schema !== undefined) return schema;
  }
  versionsOf(call, includeDeleted);
  throw versionNotFound(version);
}

export const getVersion = (call: RestCall): Promise<JsonObject> => versionResponse(call, findVersion(call));
export const getVersionText = async (call: RestCall): Promise<PlainText> =>
  new PlainText(await textOf(call, findVersion(call)));

/** The ids of the schemas that refer to a version. */
export function listReferencedBy(call: RestCall): number[] {
  const referrers = call.state.referencedBy(findVersion(call, true), call.queryFlag('deleted'));
  return call.paginate([...new Set(referrers.map(({ id }) => id))]);
}

/** Finds the version of a subject that has the schema in the body. */
export async function findSchema(call: RestCall): Promise<JsonObject> {
  const includeDeleted = call.queryFlag('deleted');
  for (const subject of call.state.candidateSubjects(call.subject)) {
    const versions = call.state.versions(subject, includeDeleted);
    if (versions.length === 0) continue;
    const candidate = await parseCandidate(call, { subject }).catch((error: unknown) => {
      // The references of the schema may be missing in another context.
      if (subject === call.subject || !(error instanceof RegistryError)) throw error;
    });
    const found =
      candidate &&
      ((await findMatchingVersion(call, candidate, versions)) ??
        (await findMatchingVersion(call, withInheritedMetadata(call, candidate), versions)));
    if (found) return versionResponse(call, found);
  }
  versionsOf(call, includeDeleted);
  throw schemaNotFound();
}

/** The latest version whose metadata has all properties of the query. */
export function findByMetadata(call: RestCall): Promise<JsonObject> {
  const values = call.queryParams('value');
  const keys = call.queryParams('key');
  const found = versionsOf(call, call.queryFlag('deleted')).findLast(({ metadata }) => {
    return isObject(metadata?.['properties']) && keys.every((key, i) => propertyOf(metadata, key) === values[i]);
  });
  if (found === undefined) throw schemaNotFound();
  return versionResponse(call, found);
}

export async function listSchemas(call: RestCall): Promise<PlainText> {
  const { state } = call;
  const isLatestOnly = call.queryFlag('latestOnly');
  const ruleType = call.queryParam('ruleType');
  const hasPrefix = subjectPrefixFilter(inContext(call.context, call.queryParam('subjectPrefix')));
  const aliasesOf = new Map<string, string[]>();
  for (const alias of call.queryFlag('aliases') ? state.aliases.filter((subject) => hasPrefix({ subject })) : []) {
    getOrInsert(aliasesOf, state.resolveAlias(alias), () => []).push(alias);
  }
  const matching = state
    .schemas(call.queryFlag('deleted'))
    .filter((schema) => hasPrefix(schema) || aliasesOf.has(schema.subject))
    .filter(({ subject }, i, schemas) => !isLatestOnly || schemas[i + 1]?.subject !== subject)
    .filter((schema) => ruleType === '' || hasRuleOfType(schema, ruleType));
  const items: string[] = [];
  for (const schema of call.paginate(matching, MAX_LISTED_SCHEMAS)) {
    const item = { ...(await versionResponse(call, schema)), aliases: aliasesOf.get(schema.subject) };
    items.push(await call.runStep(() => JSON.stringify(item)));
  }
  return new PlainText(`[${items.join(',')}]`);
}

function hasRuleOfType({ ruleSet }: StoredSchema, type: string): boolean {
  return [...RULE_LISTS.keys()]
    .flatMap((list) => ruleSet?.[list])
    .some((rule) => isObject(rule) && rule['type'] === type);
}

/** The versions with an id. Ids are counted in each context, which the query can name by a subject. */
function versionsWithId(call: RestCall): readonly StoredSchema[] {
  return call.state.findByIdForSubject(call.id, call.subjectOf(call.queryParam('subject')));
}

function findById(call: RestCall): StoredSchema {
  const subjects = call.state.candidateSubjects(call.subjectOf(call.queryParam('subject')));
  const versions = versionsWithId(call);
  const schema = versions.find(({ subject }) => subjects.includes(subject)) ?? versions[0];
  if (schema === undefined) throw schemaNotFound(call.id);
  return schema;
}

export async function getById(call: RestCall): Promise<JsonObject> {
  const schema = findById(call);
  const { subject, version } = schema;
  const maxId = call.queryFlag('fetchMaxId') ? call.state.nextId(contextOf(subject)) - 1 : undefined;
  return {
    ...(call.queryParam('subject') === '' ? {} : { subject, version }),
    ...(await schemaFields(call, schema)),
    maxId,
  };
}

export const getTextById = async (call: RestCall): Promise<PlainText> =>
  new PlainText(await textOf(call, findById(call)));

export function listVersionsOfId(call: RestCall): { subject: string; version: number }[] {
  const versions = versionsWithId(call);
  if (versions.length === 0) throw schemaNotFound();
  return call.paginate(
    versions
      .filter(({ isDeleted }) => call.queryFlag('deleted') || !isDeleted)
      .map(({ subject, version }) => ({ subject, version }))
      .sort((a, b) => (a.subject === b.subject ? a.version - b.version : a.subject < b.subject ? -1 : 1)),
  );
}

export const listSubjectsOfId = (call: RestCall): string[] => [
  ...new Set(listVersionsOfId(call).map(({ subject }) => subject)),
];

/** The contexts that have a schema, and its id in each. */
export function listIdsOfGuid(call: RestCall): { context: string; id: number }[] {
  return call.state.contexts.flatMap((context) => {
    const id = call.state.idOf(call.pathParam(0), context);
    return id === undefined ? [] : [{ context, id }];
  });
}

export function getByGuid(call: RestCall): Promise<JsonObject> {
  const [schema] = call.state.findByGuid(call.pathParam(0), call.context);
  if (schema === undefined) throw schemaNotFound(call.pathParam(0));
  return schemaFields(call, schema);
}
