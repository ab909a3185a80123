import type { JsonObject } from '../../common/base/json-object.ts';
import * as errors from '../errors.ts';
import { omitUndefined } from '../json.ts';
import {
  CONFIG_FIELDS,
  clearSubjectRecord,
  configRecord,
  contextTombstone,
  modeRecord,
  schemaTombstone,
} from '../store/records.ts';
import {
  contextOf,
  DEFAULT_CONTEXT,
  GLOBAL_SCOPE,
  isContext,
  isInScope,
  isValidSubject,
  qualifySubject,
} from '../subject-names.ts';
import type { RestCall, WriteResult } from './call.ts';
import { COMPATIBILITY_LEVELS } from './compatibility.ts';
import { checkWritable } from './removal.ts';
import { asBoolean, asMetadata, asRuleSet, asString, type FieldReader } from './request-fields.ts';

const MODES = ['READWRITE', 'READONLY', 'READONLY_OVERRIDE', 'IMPORT'];
const POLICIES = ['STRICT', 'LENIENT'];
const LEVEL = 'compatibilityLevel';
/** The field name of the compatibility level in PUT requests. */
const LEVEL_IN_REQUEST = 'compatibility';

const oneOf =
  (names: readonly string[], toError: () => errors.RegistryError): FieldReader<string> =>
  (value) => {
    const name = names.find((candidate) => typeof value === 'string' && candidate === value.toUpperCase());
    if (name === undefined) throw toError();
    return name;
  };

const READERS: Readonly<Record<(typeof CONFIG_FIELDS)[number], FieldReader<unknown>>> = {
  alias: asString,
  aliasForDeks: (value, name) => {
    if (value !== '') throw errors.notSupported(name, 'It has no keys for the encryption of fields');
  },
  normalize: asBoolean,
  validateFields: asBoolean,
  validateNewSchemas: asBoolean,
  validateRules: (value, name) => {
    if (asBoolean(value, name))
      throw errors.notSupported(name, 'It keeps rules for serializers, and does not run them');
    return false;
  },
  compatibilityLevel: oneOf(COMPATIBILITY_LEVELS, errors.invalidLevel),
  compatibilityPolicy: oneOf(POLICIES, () => errors.badRequest(`compatibilityPolicy must be ${POLICIES.join(' or ')}`)),
  compatibilityGroup: asString,
  defaultMetadata: asMetadata,
  overrideMetadata: asMetadata,
  defaultRuleSet: asRuleSet,
  overrideRuleSet: asRuleSet,
};

/** True for the scopes that always have a config and a mode. */
const hasDefaults = (scope: string | undefined): boolean => scope === undefined || scope === GLOBAL_SCOPE;

function validScope({ scope }: RestCall): string | undefined {
  if (scope !== undefined && !isValidSubject(scope, { mayBeContext: true })) throw errors.invalidSubject(scope);
  return scope;
}

export function getConfig(call: RestCall): JsonObject {
  const { state, scope } = call;
  const config =
    hasDefaults(scope) || call.queryFlag('defaultToGlobal') ? state.effectiveConfig(scope) : state.config(scope);
  if (config === undefined) throw errors.noSubjectConfig(scope ?? '');
  return config;
}

/** Changes the fields that the request has. A field that is null is removed. */
export function putConfig(call: RestCall): WriteResult {
  const scope = validScope(call);
  const { [LEVEL_IN_REQUEST]: requestedLevel, ...body } = call.body;
  // Clients also send back the config that they got, which has the other name of the level.
  const requested: JsonObject = {
    ...body,
    [LEVEL]: requestedLevel === undefined ? (body[LEVEL] ?? undefined) : requestedLevel,
  };
  const unknown = Object.keys(body).find((field) => body[field] !== null && !Object.hasOwn(READERS, field));
  if (unknown !== undefined) {
    const knownFields = CONFIG_FIELDS.map((field) => (field === LEVEL ? LEVEL_IN_REQUEST : field)).join(', ');
    throw errors.badRequest(
      `A config has no field ${JSON.stringify(unknown.slice(0, 100))}. Its fields are ${knownFields}`,
    );
  }
  const old = call.state.config(scope) ?? {};
  const fields = CONFIG_FIELDS.map((field) => {
    const value = requested[field];
    return [field, value === undefined ? old[field] : value === null ? undefined : READERS[field](value, field)];
  });
  const config = omitUndefined(Object.fromEntries(fields));
  if (requested['alias'] && isContext(scope ?? '')) throw errors.notPermitted('Only a subject can have an alias');
  checkWritable(call, scope);
  const { [LEVEL]: level, ...others } = config;
  return { records: [configRecord(scope, config)], body: { [LEVEL_IN_REQUEST]: level, ...others } };
}

export function deleteConfig(call: RestCall): WriteResult {
  const { state, scope } = call;
  const config = hasDefaults(scope) ? state.effectiveConfig(scope) : state.config(scope);
  if (config === undefined) throw errors.subjectNotFound(scope ?? '');
  checkWritable(call, scope);
  return { records: [configRecord(scope, null)], body: config };
}

export function getMode(call: RestCall): JsonObject {
  const { state, scope } = call;
  const mode = hasDefaults(scope) || call.queryFlag('defaultToGlobal') ? state.effectiveMode(scope) : state.mode(scope);
  if (mode === undefined) throw errors.noSubjectMode(scope ?? '');
  return { mode };
}

export function putMode(call: RestCall): WriteResult {
  const { state, body } = call;
  const scope = validScope(call);
  if (String(body['mode']).toUpperCase() === 'FORWARD') throw errors.invalidMode('This registry has no mode FORWARD');
  const mode = oneOf(MODES, errors.invalidMode)(body['mode'], 'mode');
  const change = { records: [modeRecord(scope, mode)], body: { mode } };
  if (mode !== 'IMPORT' || state.effectiveMode(scope) === 'IMPORT' || call.queryFlag('force')) return change;
  // Clients choose the ids in import mode, and these could collide with the ids of existing schemas.
  const schemas = state.schemas(true).filter(({ subject }) => isInScope(subject, scope));
  if (schemas.some(({ isDeleted }) => !isDeleted)) {
    throw errors.notPermitted('Cannot import since found existing subjects');
  }
  const used = schemas.find((schema) => state.referencedBy(schema, true).length > 0);
  if (used !== undefined) throw errors.referenceExists(used);
  return { ...change, records: [...schemas.map(schemaTombstone), clearSubjectRecord(scope), ...change.records] };
}

/** With `recursive=true`, the subjects of a context lose their modes, too. */
export function deleteMode(call: RestCall): WriteResult {
  const { state, scope } = call;
  const isRecursive = call.queryFlag('recursive');
  const mode = hasDefaults(scope) ? state.effectiveMode(scope) : state.mode(scope);
  if (mode === undefined && !isRecursive) throw errors.subjectNotFound(scope ?? '');
  const isInContext = (subject: string): boolean =>
    !isContext(subject) && contextOf(subject) === contextOf(scope ?? '');
  const childSubjects = isRecursive && isContext(scope ?? '') ? state.scopesWithMode.filter(isInContext) : [];
  return { records: [scope, ...childSubjects].map((subject) => modeRecord(subject, null)), body: { mode } };
}

export function listContexts(call: RestCall): string[] {
  return call.paginate(call.state.contexts.filter((context) => context.startsWith(call.queryParam('contextPrefix'))));
}

/** Removes an empty context from the list. Its ids are never reused. */
export function deleteContext({ state, context }: RestCall): WriteResult {
  if (context === DEFAULT_CONTEXT) throw errors.notPermitted('The default context cannot be deleted');
  const scope = qualifySubject(context, '');
  if (state.schemas(true).some(({ subject }) => contextOf(subject) === context)) throw errors.contextNotEmpty(scope);
  return { records: [contextTombstone(context)], body: undefined };
}
