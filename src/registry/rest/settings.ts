import type { JsonObject } from '../../base/json-object.ts';
import * as errors from '../errors.ts';
import { withoutMissing } from '../json.ts';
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
  isValidSubject,
  isWithin,
  qualified,
} from '../subject-names.ts';
import type { Call, Decision } from './call.ts';
import { COMPATIBILITY_LEVELS } from './compatibility.ts';
import { checkWritable } from './removal.ts';
import { asFlag, asMetadata, asRuleSet, asText, type FieldReader } from './request-fields.ts';

const MODES = ['READWRITE', 'READONLY', 'READONLY_OVERRIDE', 'IMPORT'];
const POLICIES = ['STRICT', 'LENIENT'];
const LEVEL = 'compatibilityLevel';
/** The name of the level in requests that change it. */
const LEVEL_IN_REQUEST = 'compatibility';

const choiceOf =
  (names: readonly string[], refusal: () => errors.RegistryError): FieldReader<string> =>
  (value) => {
    const name = names.find((candidate) => typeof value === 'string' && candidate === value.toUpperCase());
    if (name === undefined) throw refusal();
    return name;
  };

const READERS: Readonly<Record<(typeof CONFIG_FIELDS)[number], FieldReader<unknown>>> = {
  alias: asText,
  aliasForDeks: (value, name) => {
    if (value !== '') throw errors.notSupported(name, 'It has no keys for the encryption of fields');
  },
  normalize: asFlag,
  validateFields: asFlag,
  validateNewSchemas: asFlag,
  validateRules: (value, name) => {
    if (asFlag(value, name)) throw errors.notSupported(name, 'It keeps rules for serializers, and does not run them');
    return false;
  },
  compatibilityLevel: choiceOf(COMPATIBILITY_LEVELS, errors.invalidLevel),
  compatibilityPolicy: choiceOf(POLICIES, () =>
    errors.badRequest(`compatibilityPolicy must be ${POLICIES.join(' or ')}`),
  ),
  compatibilityGroup: asText,
  defaultMetadata: asMetadata,
  overrideMetadata: asMetadata,
  defaultRuleSet: asRuleSet,
  overrideRuleSet: asRuleSet,
};

/** True for the scopes that always have a config and a mode. */
const hasDefaults = (scope: string | undefined): boolean => scope === undefined || scope === GLOBAL_SCOPE;

function validScope({ scope }: Call): string | undefined {
  if (scope !== undefined && !isValidSubject(scope, { mayBeContext: true })) throw errors.invalidSubject(scope);
  return scope;
}

export function getConfig(call: Call): JsonObject {
  const { state, scope } = call;
  const config =
    hasDefaults(scope) || call.isSet('defaultToGlobal') ? state.effectiveConfig(scope) : state.config(scope);
  if (config === undefined) throw errors.noSubjectConfig(scope ?? '');
  return config;
}

/** Changes the fields that the request has. A field that is null is removed. */
export function putConfig(call: Call): Decision {
  const scope = validScope(call);
  const { [LEVEL_IN_REQUEST]: sentLevel, ...body } = call.body;
  // Clients also send back the config that they got, which has the other name of the level.
  const sent: JsonObject = { ...body, [LEVEL]: sentLevel === undefined ? (body[LEVEL] ?? undefined) : sentLevel };
  const unknown = Object.keys(body).find((field) => body[field] !== null && !Object.hasOwn(READERS, field));
  if (unknown !== undefined) {
    const known = CONFIG_FIELDS.map((field) => (field === LEVEL ? LEVEL_IN_REQUEST : field)).join(', ');
    throw errors.badRequest(`A config has no field ${JSON.stringify(unknown.slice(0, 100))}. Its fields are ${known}`);
  }
  const old = call.state.config(scope) ?? {};
  const fields = CONFIG_FIELDS.map((field) => {
    const value = sent[field];
    return [field, value === undefined ? old[field] : value === null ? undefined : READERS[field](value, field)];
  });
  const config = withoutMissing(Object.fromEntries(fields));
  if (sent['alias'] && isContext(scope ?? '')) throw errors.notPermitted('Only a subject can have an alias');
  checkWritable(call, scope);
  const { [LEVEL]: level, ...others } = config;
  return { records: [configRecord(scope, config)], body: { [LEVEL_IN_REQUEST]: level, ...others } };
}

export function deleteConfig(call: Call): Decision {
  const { state, scope } = call;
  const config = hasDefaults(scope) ? state.effectiveConfig(scope) : state.config(scope);
  if (config === undefined) throw errors.subjectNotFound(scope ?? '');
  checkWritable(call, scope);
  return { records: [configRecord(scope, null)], body: config };
}

export function getMode(call: Call): JsonObject {
  const { state, scope } = call;
  const mode = hasDefaults(scope) || call.isSet('defaultToGlobal') ? state.effectiveMode(scope) : state.mode(scope);
  if (mode === undefined) throw errors.noSubjectMode(scope ?? '');
  return { mode };
}

export function putMode(call: Call): Decision {
  const { state, body } = call;
  const scope = validScope(call);
  if (String(body['mode']).toUpperCase() === 'FORWARD') throw errors.invalidMode('This registry has no mode FORWARD');
  const mode = choiceOf(MODES, errors.invalidMode)(body['mode'], 'mode');
  const change = { records: [modeRecord(scope, mode)], body: { mode } };
  if (mode !== 'IMPORT' || state.effectiveMode(scope) === 'IMPORT' || call.isSet('force')) return change;
  // Clients choose the ids in import mode, and these could collide with the ids of existing schemas.
  const schemas = state.schemas(true).filter(({ subject }) => isWithin(subject, scope));
  if (schemas.some(({ isDeleted }) => !isDeleted)) {
    throw errors.notPermitted('Cannot import since found existing subjects');
  }
  const used = schemas.find((schema) => state.usersOf(schema, true).length > 0);
  if (used !== undefined) throw errors.isReferenced(used);
  return { ...change, records: [...schemas.map(schemaTombstone), clearSubjectRecord(scope), ...change.records] };
}

/** With `recursive=true`, the subjects of a context lose their modes, too. */
export function deleteMode(call: Call): Decision {
  const { state, scope } = call;
  const isRecursive = call.isSet('recursive');
  const mode = hasDefaults(scope) ? state.effectiveMode(scope) : state.mode(scope);
  if (mode === undefined && !isRecursive) throw errors.subjectNotFound(scope ?? '');
  const isBelow = (subject: string): boolean => !isContext(subject) && contextOf(subject) === contextOf(scope ?? '');
  const below = isRecursive && isContext(scope ?? '') ? state.scopesWithMode.filter(isBelow) : [];
  return { records: [scope, ...below].map((subject) => modeRecord(subject, null)), body: { mode } };
}

export function listContexts(call: Call): string[] {
  return call.page(call.state.contexts.filter((context) => context.startsWith(call.text('contextPrefix'))));
}

/** Removes an empty context from the list. Its ids are never given again. */
export function deleteContext({ state, context }: Call): Decision {
  if (context === DEFAULT_CONTEXT) throw errors.notPermitted('The default context cannot be deleted');
  const scope = qualified(context, '');
  if (state.schemas(true).some(({ subject }) => contextOf(subject) === context)) throw errors.contextNotEmpty(scope);
  return { records: [contextTombstone(context)], body: undefined };
}
