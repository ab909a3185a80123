import { isIP } from 'node:net';
import { illegalArgument } from '../../java/errors.ts';
import { terseError } from '../output/failures.ts';
import type { Choices } from '../parsers/command-line.ts';
import type { CONFIGS_OPTIONS, ConfigsCommandLine } from './options.ts';

type ConfigsName = keyof typeof CONFIGS_OPTIONS;

/** Kafka's names of the entity types, in the order of its error message. */
const ENTITY_TYPES = [
  'broker-loggers',
  'topics',
  'clients',
  'users',
  'brokers',
  'ips',
  'client-metrics',
  'groups',
] as const;

export type EntityType = (typeof ENTITY_TYPES)[number];

/** The entities that a command line names. */
export interface Entities {
  /** One type, or users and clients together. */
  readonly types: readonly EntityType[];
  /** Their names; '' is the default entity. There are fewer names than types when all entities of a type are meant. */
  readonly names: readonly string[];
}

const NAME_FLAGS = {
  topic: 'topics',
  client: 'clients',
  user: 'users',
  broker: 'brokers',
  'broker-logger': 'broker-loggers',
  ip: 'ips',
  'client-metrics': 'client-metrics',
  group: 'groups',
} as const;

const DEFAULT_FLAGS = {
  'client-defaults': 'clients',
  'user-defaults': 'users',
  'broker-defaults': 'brokers',
  'ip-defaults': 'ips',
} as const;

type NameFlag = keyof typeof NAME_FLAGS;
type DefaultFlag = keyof typeof DEFAULT_FLAGS;

function givenNameFlags(line: ConfigsCommandLine): NameFlag[] {
  return (Object.keys(NAME_FLAGS) as NameFlag[]).filter((flag) => line.has(flag));
}

function givenDefaultFlags(line: ConfigsCommandLine): DefaultFlag[] {
  return (Object.keys(DEFAULT_FLAGS) as DefaultFlag[]).filter((flag) => line.has(flag));
}

function typesOf(line: ConfigsCommandLine): string[] {
  return [
    ...line.explicitValuesOf('entity-type'),
    ...givenNameFlags(line).map((flag) => NAME_FLAGS[flag]),
    ...givenDefaultFlags(line).map((flag) => DEFAULT_FLAGS[flag]),
  ];
}

function namesOf(line: ConfigsCommandLine): string[] {
  const names = line.explicitValuesOf('entity-name');
  let next = 0;
  const inOrder = line.occurrences
    .filter((option) => option === 'entity-name' || option === 'entity-default')
    .map((option) => (option === 'entity-name' ? (names[next++] ?? '') : ''));
  return [
    ...inOrder,
    ...givenNameFlags(line).map((flag) => line.valueOf(flag) ?? ''),
    ...givenDefaultFlags(line).map(() => ''),
  ];
}

function isEntityType(type: string): type is EntityType {
  return ENTITY_TYPES.some((known) => known === type);
}

/** The options listed in the interactive prompt. Each selects one entity by name. */
const PROMPTED_ENTITY_OPTIONS = ['topic', 'broker', 'group', 'client', 'user', 'ip', 'client-metrics'] as const;

type ConfigsChoices = Choices<typeof CONFIGS_OPTIONS>;

/** An error with only Kafka's message. At a terminal, the user is prompted for one of `names` instead. */
function errorOrPrompt(
  line: ConfigsCommandLine,
  message: string,
  names: readonly ConfigsName[],
  choices: ConfigsChoices = {},
) {
  return line.errorOrPrompt(terseError(message, 'USAGE_ERROR'), names, choices);
}

function checkTypes(line: ConfigsCommandLine, types: readonly string[], choices: ConfigsChoices): EntityType[] {
  const repeated = types.filter((type, i) => types.indexOf(type) !== i);
  if (repeated.length > 0) throw illegalArgument(`Duplicate entity type(s) specified: ${repeated.join(',')}`);
  if (!line.has('bootstrap-server') && !line.has('bootstrap-controller')) {
    throw errorOrPrompt(line, 'Either --bootstrap-server or --bootstrap-controller must be specified.', [
      'bootstrap-server',
    ]);
  }
  for (const type of types) {
    if (!isEntityType(type)) {
      throw illegalArgument(
        `Invalid entity type ${type}, the entity type must be one of ${ENTITY_TYPES.join(', ')} ` +
          'with a --bootstrap-server or --bootstrap-controller argument',
      );
    }
  }
  if (types.length === 0)
    throw errorOrPrompt(line, 'At least one entity type must be specified', PROMPTED_ENTITY_OPTIONS, choices);
  if (types.length > 1 && !types.every((type) => type === 'users' || type === 'clients')) {
    throw illegalArgument("Only 'users' and 'clients' entity types may be specified together");
  }
  return types.filter(isEntityType);
}

function checkNames(line: ConfigsCommandLine, types: readonly EntityType[], names: readonly string[]): void {
  if (!names.some((name) => name !== '')) return;
  const [first] = types;
  if (types.includes('brokers') || types.includes('broker-loggers')) {
    for (const flag of ['entity-name', 'broker', 'broker-logger'] as const) {
      const id = line.has(flag) ? (line.valueOf(flag) ?? '') : undefined;
      if (id !== undefined && !/^[+-]?\d+$/.test(id)) {
        throw illegalArgument(`The entity name for ${first} must be a valid integer broker id, but it is: ${id}`);
      }
    }
  }
  if (types.includes('ips')) {
    for (const flag of ['entity-name', 'ip'] as const) {
      const ip = line.has(flag) ? (line.valueOf(flag) ?? '') : undefined;
      // The broker checks if a host name resolves. This check only rejects strings that cannot be an address.
      if (ip !== undefined && isIP(ip) === 0 && !/^[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?$/.test(ip)) {
        throw illegalArgument(`The entity name for ${first} must be a valid IP or resolvable host, but it is: ${ip}`);
      }
    }
  }
}

const TYPES_WITH_DEFAULT_ENTITY: readonly EntityType[] = ['users', 'clients', 'brokers', 'ips'];

function checkDescribe(line: ConfigsCommandLine, types: readonly EntityType[], hasName: boolean): void {
  if (!types.some((type) => TYPES_WITH_DEFAULT_ENTITY.includes(type)) && line.has('entity-default')) {
    throw illegalArgument(`--entity-default must not be specified with --describe of ${types.join(',')}`);
  }
  if (types.includes('broker-loggers') && !hasName) {
    throw illegalArgument(`An entity name must be specified with --describe of ${types.join(',')}`);
  }
}

function checkAlter(
  line: ConfigsCommandLine,
  types: readonly EntityType[],
  names: readonly string[],
  choices: ConfigsChoices,
): void {
  const hasName = names.some((name) => name !== '');
  if (types.some((type) => TYPES_WITH_DEFAULT_ENTITY.includes(type))) {
    if (names.length === 0) {
      throw illegalArgument(
        'An entity-name or default entity must be specified with --alter of users, clients, brokers or ips',
      );
    }
  } else if (!hasName) {
    const existingNames = types[0] === 'topics' ? choices.topic : types[0] === 'groups' ? choices.group : undefined;
    const message = `An entity name must be specified with --alter of ${types.join(',')}`;
    throw errorOrPrompt(
      line,
      message,
      ['entity-name'],
      existingNames === undefined ? {} : { 'entity-name': existingNames },
    );
  }
  if (line.has('add-config') && line.has('add-config-file')) {
    throw illegalArgument('Only one of --add-config or --add-config-file must be specified');
  }
  if (line.count('add-config', 'add-config-file', 'delete-config') === 0) {
    const message =
      'At least one of --add-config, --add-config-file, or --delete-config must be specified with --alter';
    throw errorOrPrompt(line, message, ['add-config', 'delete-config', 'add-config-file']);
  }
  if (types.length !== names.length) throw illegalArgument('An entity name must be specified for every entity type');
}

/** Checks a command line like Kafka does. Throws JavaException, or CommandError with the usage table. */
export function checkArgs(line: ConfigsCommandLine, choices: ConfigsChoices): Entities {
  line.requireOneAction(['describe', 'alter'], '--describe, --alter');
  line.forbidWith('describe', 'add-config', 'delete-config');
  const types = checkTypes(line, typesOf(line), choices);
  const flags = [...givenNameFlags(line), ...givenDefaultFlags(line)];
  if (line.count('entity-name', 'entity-type', 'entity-default') > 0 && flags.length > 0) {
    throw illegalArgument('--entity-{type,name,default} should not be used in conjunction with specific entity flags');
  }
  if (line.count('bootstrap-server', 'bootstrap-controller') > 1) {
    throw illegalArgument('Only one of --bootstrap-server or --bootstrap-controller can be specified');
  }
  const names = namesOf(line);
  checkNames(line, types, names);
  if (line.has('describe'))
    checkDescribe(
      line,
      types,
      names.some((name) => name !== ''),
    );
  else checkAlter(line, types, names, choices);
  return { types, names };
}

/** The singular of an entity type: `topic`, `client-metric`, … */
export function singularOf(type: EntityType): string {
  return type.slice(0, -1);
}
