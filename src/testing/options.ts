/** Checks the options of `startBroker` and `startCluster` against the table of start options. */
import * as v from 'valibot';
import { messageOf } from '../common/base/errors.ts';
import { KafkaError } from '../common/base/kafka-error.ts';
import { workingDirectory } from '../common/base/system/processes/working-directory.ts';
import { closestNames } from '../common/base/text/closest.ts';
import { BROKER_TABLE, isBrokerProperty } from '../common/configs/config-tables.ts';
import type { User } from '../common/security/setup/security-options.ts';
import {
  optionsAcceptedBy,
  type StartFunction,
  type StartOptionName,
  type StartOptions,
  type ValueType,
} from '../node/options/table.ts';
import { checkFields } from '../services/test-api/call.ts';
import { booleanField, integerField, mapField } from '../services/test-api/fields.ts';
import { formatInput, unknownOptionMessages } from '../services/test-api/options.ts';
import { aclsOfRule } from './acl-rules.ts';
import type { AclRule } from './security-options.ts';
import { type TopicDefinition, topicSpecOf } from './topics.ts';

/** Options of an injected fault. */
export interface FaultOptions {
  /** The number of requests that fail; default 1. `Infinity` lasts until clear(). */
  readonly times?: number;
}

/** Emits a process warning, which Node.js prints. */
export function warnProcess(text: string): void {
  process.emitWarning(text, 'OttlaWarning');
}

const isFunction = (value: unknown): boolean => typeof value === 'function';
const isPlainObject = (value: unknown): boolean => Object.prototype.toString.call(value) === '[object Object]';
const USERS_EXPECTATION = "an object with the passwords by name, such as { alice: 'secret' }";

function usersOf(passwords: object): User[] {
  const users = Object.entries(passwords).map(([name, password]) => ({ name, password }));
  if (users.length === 0)
    throwInvalidConfig('users is empty; name a user, or omit the option to disable authentication');
  const invalid = users.find(({ password }) => typeof password !== 'string');
  if (invalid === undefined) return users;
  return throwInvalidConfig(
    `the password of ${invalid.name} must be a string, received a value of the type ${typeof invalid.password}`,
  );
}

/** A list of rules enables ACLs. They are validated now, so that nothing starts when one is invalid. */
function parseAclsOption(acls: boolean | unknown[]): boolean {
  if (Array.isArray(acls)) for (const rule of acls) aclsOfRule(rule as AclRule);
  return acls !== false;
}

/** In Kafka's protocol, -1 asks for the default. */
const countOrDefault = v.optional(v.lazy((value) => (value === -1 ? v.number() : integerField('', 1))));
const TOPIC_FIELDS = {
  name: v.string('a string'),
  partitions: countOrDefault,
  replicationFactor: countOrDefault,
  configs: v.optional(v.unknown()),
  records: v.optional(v.array(v.unknown(), 'a list')),
};
const topic = v.pipe(
  v.lazy((value) =>
    typeof value === 'string' ? v.string() : v.object(TOPIC_FIELDS, 'a name or { name, partitions, … }'),
  ),
  v.transform((input) => topicSpecOf(input as TopicDefinition | string, warnProcess)),
);

/** The validation schema for each option type of the library. Its output is the value in `StartOptions`. */
const SCHEMAS: Partial<Record<ValueType, v.GenericSchema>> = {
  switch: booleanField(''),
  text: v.string('a string'),
  // A program may take its port from an environment variable.
  port: v.pipe(
    v.unknown(),
    v.transform((value) => (typeof value === 'string' && /^\d+$/.test(value) ? Number(value) : value)),
    integerField('', 0, 65_535) as v.GenericSchema,
  ),
  count: integerField('', 1, 100),
  countFromZero: integerField('', 0, 100),
  properties: mapField('', v.pipe(v.unknown(), v.transform(String))),
  topics: v.array(topic, 'a list of names or of { name, partitions, … }'),
  seed: v.unknown(),
  users: v.pipe(v.custom<object>(isPlainObject, USERS_EXPECTATION), v.transform(usersOf)),
  acls: v.pipe(v.union([v.boolean(), v.array(v.unknown())], 'true, false or a list'), v.transform(parseAclsOption)),
  logger: v.custom(
    (value) => ['info', 'warn', 'error'].every((name) => isFunction(Object(value)[name])),
    'an object with the functions info, warn and error',
  ),
  callback: v.function('a function'),
};

/** An unknown option or property is ignored with a warning, as in Kafka. */
function warnOfUnknownNames(entryPoint: StartFunction, input: Readonly<Record<string, unknown>>): void {
  const { config, topics } = input;
  const properties = Object.keys(config ?? {}).filter((name) => !isBrokerProperty(name));
  const definitions = Array.isArray(topics) ? topics.filter((it) => typeof it === 'object' && it) : [];
  const warnings = [
    ...unknownOptionMessages(
      entryPoint,
      input,
      optionsAcceptedBy(entryPoint).map(([name]) => name),
    ),
    ...properties.map((name) => {
      const [similar] = closestNames(name, [...BROKER_TABLE.keys()]);
      return `Kafka's brokers have no property "${name}"${similar === undefined ? '' : `; did you mean ${similar}?`}`;
    }),
    ...definitions.flatMap((it) => unknownOptionMessages('a topic', it, Object.keys(TOPIC_FIELDS))),
  ];
  for (const text of new Set(warnings)) warnProcess(`ignored: ${text}`);
}

function throwInvalidConfig(problem: string): never {
  throw new KafkaError('INVALID_CONFIG', problem);
}

/** Rethrows a seed validation error as INVALID_CONFIG. */
export function rethrowAsConfigError(error: unknown): never {
  if (error instanceof KafkaError && error.errorName === 'INVALID_REQUEST') throwInvalidConfig(error.message);
  throw error;
}

/** Tolerates JavaScript idioms: `null`, `onFatal: isDebug && callback` and `ephemeral: process.env.CI`. */
function coerceOption(entryPoint: StartFunction, name: StartOptionName, value: unknown): unknown {
  if (value === undefined || value === null || (name === 'onFatal' && !value)) return undefined;
  if (name !== 'ephemeral' || entryPoint !== 'startCluster') return value;
  return Boolean(value) && !/^(?:false|0|no|off)$/i.test(String(value));
}

/** Checks the options, and reads the seed, before anything starts. Throws KafkaError INVALID_CONFIG. */
export async function readOptions(entryPoint: StartFunction, object: unknown): Promise<StartOptions> {
  if (typeof object !== 'object' || object === null)
    throwInvalidConfig(`${entryPoint} takes an object, received ${formatInput(object)}`);
  const input = object as Readonly<Record<string, unknown>>;
  const values: Record<string, unknown> = {};
  for (const [name, { type, mayBeSecret, hint }] of optionsAcceptedBy(entryPoint)) {
    const value = coerceOption(entryPoint, name, input[name]);
    if (value === undefined) continue;
    const show = mayBeSecret ? (invalid: unknown) => `a value of the type ${typeof invalid}` : formatInput;
    try {
      Object.assign(values, checkFields(entryPoint, { [name]: SCHEMAS[type] ?? v.never() }, { [name]: value }, show));
    } catch (error) {
      throwInvalidConfig(hint === undefined ? messageOf(error) : `${messageOf(error)}; ${hint}`);
    }
  }
  warnOfUnknownNames(entryPoint, input);
  // An empty variable must not make the working directory ephemeral.
  if (values['dataDir'] === '' && values['ephemeral'] === true) delete values['dataDir'];
  const { users, noUsers, brokers = 3, replicationFactor = 1, seed }: StartOptions = values;
  if (noUsers === true && users !== undefined) throwInvalidConfig('noUsers cannot be used with users');
  if (replicationFactor > brokers)
    throwInvalidConfig(
      `replicationFactor must be at most ${brokers}, the number of brokers, received ${replicationFactor}`,
    );
  if (seed === undefined) return values;
  const { loadStartupSeed } = await import('../services/test-api/seeds/parse/startup-seed.ts');
  const { seed: _, ...others }: StartOptions = values;
  const dataDir = () => others.dataDir ?? (others.config?.['log.dirs'] ?? others.config?.['log.dir'])?.split(',')[0];
  const source = await loadStartupSeed(seed, { cwd: workingDirectory(), dataDir, warn: warnProcess }).catch(
    rethrowAsConfigError,
  );
  return source === undefined ? others : { ...others, seed: source };
}
