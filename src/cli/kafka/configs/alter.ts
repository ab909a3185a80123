import { type AlterConfigOp, AlterConfigOpType, incrementalAlterConfigs } from '../../../client/admin/configs.ts';
import {
  alterUserScramCredentials,
  describeUserScramCredentials,
  ScramMechanism,
} from '../../../client/admin/security/scram.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintText, joinMessages } from '../../../common/base/text/hint.ts';
import { IP_QUOTA_CONFIGS, USER_AND_CLIENT_QUOTA_CONFIGS } from '../../../common/configs/client-metrics-configs.ts';
import { scramNameWarning } from '../../../common/security/sasl/scram-names.ts';
import type { CommandContext } from '../../framework/context.ts';
import { printLine, printMessage } from '../../framework/render.ts';
import { warn } from '../../framework/warnings.ts';
import { illegalArgument, JavaException } from '../../java/errors.ts';
import { readSettingsFile } from '../../targeting/command-config.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';
import { addressOf, withAdmin, withExecutionException } from '../admin/admin-session.ts';
import { printJson } from '../output/json-output.ts';
import { type Entities, singularOf } from './entities.ts';
import type { ConfigsCommandLine } from './options.ts';
import { alterQuotas } from './quotas.ts';
import { checkBrokerId, configsOf, isResourceType, type ResourceEntityType, resourceTypeOf } from './resources.ts';

const DEFAULT_ITERATIONS = 4096;
const MIN_ITERATIONS = 4096;

/** Matches a position outside square brackets. */
const OUTSIDE_BRACKETS = '(?=[^\\]]*(?:\\[|$))';

/** Parses `k1=v1,k2=[a,b]`. Brackets group a value that contains commas; they are removed. Throws with Kafka's text. */
function parseAddedConfigs(text: string): Map<string, string> {
  const configs = new Map<string, string>();
  // Java's split drops empty strings at the end.
  const parts = text.replace(/(?<!,),+$/, '').split(new RegExp(`,${OUTSIDE_BRACKETS}`));
  for (const part of parts) {
    const [name, value, ...more] = part.split(new RegExp(`(?:(?<!\\s)\\s+)?=\\s*${OUTSIDE_BRACKETS}`));
    if (name === undefined || value === undefined || more.length > 0) {
      throw illegalArgument(
        'Invalid entity config: all configs to be added must be in the format "key=val" or  "key=[val1,val2]" ' +
          'to group values which contain commas.',
      );
    }
    configs.set(name.trim(), value.replace(/[[\]]/g, '').trim());
  }
  return configs;
}

function addedConfigs(line: ConfigsCommandLine, io: CommandContext): Map<string, string> {
  const file = line.valueOf('add-config-file');
  const text = line.valueOf('add-config');
  const fromFile = file === undefined ? new Map<string, string>() : readSettingsFile(file, io);
  const configs = new Map([...fromFile, ...(text === undefined ? [] : parseAddedConfigs(text))]);
  for (const name of configs.keys()) {
    if (!/^[$a-zA-Z0-9._-]*$/.test(name)) throw illegalArgument(`Invalid character found for config key: ${name}`);
  }
  return configs;
}

interface Changes {
  readonly added: ReadonlyMap<string, string>;
  readonly deleted: readonly string[];
  /** True for `--zookeeper`. Kafka's tool sends no credentials to a `--bootstrap-controller`. */
  readonly servedByControllers?: boolean;
}

async function alterResource(
  admin: KafkaClient,
  type: ResourceEntityType,
  name: string,
  { added, deleted }: Changes,
): Promise<void> {
  if (type === 'brokers' && name !== '') checkBrokerId(name, type);
  if (type === 'broker-loggers') {
    const loggers = new Set((await configsOf(admin, type, name, false)).map((entry) => entry.name));
    const invalid = [...deleted, ...added.keys()].filter((logger) => !loggers.has(logger));
    if (invalid.length > 0) {
      throw new JavaException(
        'org.apache.kafka.common.errors.InvalidConfigurationException',
        `Invalid broker logger(s): ${invalid.join(',')}`,
      );
    }
  }
  const ops: AlterConfigOp[] = [
    ...deleted.map((config) => ({ name: config, op: AlterConfigOpType.DELETE, value: '' })),
    ...[...added].map(([config, value]) => ({ name: config, op: AlterConfigOpType.SET, value })),
  ];
  const resource = { type: resourceTypeOf(type), name };
  const [error] = await withExecutionException(
    incrementalAlterConfigs(admin, [{ resource, ops }], { timeoutMs: 30_000 }),
  );
  if (error !== undefined) await withExecutionException(Promise.reject(error));
}

function isScram(name: string): name is keyof typeof ScramMechanism {
  return Object.hasOwn(ScramMechanism, name);
}

function iterationsAndPassword(mechanism: string, text: string): { iterations: number; password: string } {
  const match = /^(?:iterations=(-?[0-9]*),)?password=(.*)$/s.exec(text);
  if (match === null) {
    // Kafka repeats the text, which is likely to contain the password.
    throw illegalArgument(
      `Invalid credential property ${mechanism}=[hidden]; the form is [iterations=N,password=TEXT]`,
    );
  }
  const iterationsText = match[1];
  const iterations =
    iterationsText === undefined || iterationsText === '-1' ? DEFAULT_ITERATIONS : Number(iterationsText);
  if (iterations < MIN_ITERATIONS) {
    throw illegalArgument(
      `Iterations ${iterations} is less than the minimum ${MIN_ITERATIONS} required for ${mechanism}`,
    );
  }
  return { iterations, password: match[2] ?? '' };
}

async function alterCredentials(
  admin: KafkaClient,
  user: string,
  { added, deleted, ...options }: Changes,
): Promise<void> {
  const upsertions = [...added].flatMap(([name, text]) =>
    isScram(name) ? [{ user, mechanism: ScramMechanism[name], ...iterationsAndPassword(name, text) }] : [],
  );
  const deletions = deleted.flatMap((name) => (isScram(name) ? [{ user, mechanism: ScramMechanism[name] }] : []));
  const results = await withExecutionException(alterUserScramCredentials(admin, upsertions, deletions, options));
  for (const result of results.values())
    if (result instanceof KafkaError) await withExecutionException(Promise.reject(result));
}

function rejectConfigNames(
  names: readonly string[],
  allowedKind: string,
  verb: 'added' | 'deleted',
  type: string,
): void {
  if (names.length === 0) return;
  throw illegalArgument(
    `Only ${allowedKind} configs can be ${verb} for '${type}' using --bootstrap-server. ` +
      `Unexpected config names: ${names.join(',')}`,
  );
}

async function alterUsersOrClients(admin: KafkaClient, entities: Entities, changes: Changes): Promise<void> {
  const { added, deleted } = changes;
  const isQuota = (name: string) => USER_AND_CLIENT_QUOTA_CONFIGS.some((quota) => quota.name === name);
  const addedNames = [...added.keys()];
  const isForClients = entities.types[0] === 'clients' || entities.types.length === 2;
  const allowed = (name: string) => isQuota(name) || (!isForClients && isScram(name));
  const allowedKind = isForClients ? 'quota' : 'quota and SCRAM credential';
  const type = isForClients ? 'clients' : 'users';
  rejectConfigNames(
    addedNames.filter((name) => !allowed(name)),
    allowedKind,
    'added',
    type,
  );
  rejectConfigNames(
    deleted.filter((name) => !allowed(name)),
    allowedKind,
    'deleted',
    type,
  );
  const hasQuotas = addedNames.some(isQuota) || deleted.some(isQuota);
  if (addedNames.some(isScram) || deleted.some(isScram)) {
    if (entities.names.includes('')) {
      throw illegalArgument(
        'The use of --entity-default or --user-defaults is not allowed with User SCRAM Credentials using ' +
          '--bootstrap-server.',
      );
    }
    if (hasQuotas) {
      throw illegalArgument(
        "Cannot alter both quota and SCRAM credential configs simultaneously for 'users' using --bootstrap-server.",
      );
    }
  }
  if (hasQuotas) await alterQuotas(admin, entities, added, deleted);
  else await alterCredentials(admin, entities.names[0] ?? '', changes);
}

async function alterEntities(admin: KafkaClient, entities: Entities, changes: Changes): Promise<void> {
  const [type] = entities.types;
  if (isResourceType(type)) {
    await alterResource(admin, type, entities.names[0] ?? '', changes);
  } else if (type === 'ips') {
    const names = [...changes.added.keys(), ...changes.deleted];
    rejectConfigNames(
      names.filter((name) => !IP_QUOTA_CONFIGS.some((quota) => quota.name === name)),
      'connection quota',
      'added',
      'ips',
    );
    await alterQuotas(admin, entities, changes.added, changes.deleted);
  } else await alterUsersOrClients(admin, entities, changes);
}

/** ZooKeeper took a user's quotas and credentials at once. The Admin API needs a request for the quotas, and one for each mechanism. */
function splitByMechanism({ added, deleted }: Changes): Changes[] {
  // An invalid credential must fail before the first change.
  for (const [name, text] of added) if (isScram(name)) iterationsAndPassword(name, text);
  const mechanismOf = (name: string): string => (isScram(name) ? name : '');
  return [...new Set([...added.keys(), ...deleted].map(mechanismOf))].sort().map((mechanism) => ({
    added: new Map([...added].filter(([name]) => mechanismOf(name) === mechanism)),
    deleted: deleted.filter((name) => mechanismOf(name) === mechanism),
    servedByControllers: true,
  }));
}

const LOG_LEVEL = /^(?:TRACE|DEBUG|INFO|WARN|ERROR|FATAL)$/i;

/**
 * Prints a hint when a log level was set as a broker config. Brokers store configs of any name, so that is not an
 * error.
 */
function printLoggerHint(io: CommandContext, brokerId: string, added: Changes['added']): void {
  // metrics.recording.level is a real config with such values.
  const levels = [...added].filter(([name, value]) => LOG_LEVEL.test(value) && !name.endsWith('.level'));
  if (levels.length === 0) return;
  const levelsText = levels.map(([name, value]) => `${name}=${value.toUpperCase()}`).join(',');
  io.stderr.write(
    joinMessages([
      `${levelsText} is now stored as a config, but it changes no log level. For that, run\n`,
      hintText`  [[${suggestOnTarget(io, io.calledAs, ['--broker-logger', brokerId || 'ID', '--alter', '--add-config', levelsText])}]]\n`,
    ]),
  );
}

/**
 * After one SCRAM credential is changed or deleted, warns that the user can still authenticate with the other
 * mechanism.
 */
async function printOtherMechanismHint(
  admin: KafkaClient,
  user: string,
  { added, deleted }: Changes,
  io: CommandContext,
): Promise<void> {
  const [other, ...more] = Object.entries(ScramMechanism).filter(
    ([name]) => !added.has(name) && !deleted.includes(name),
  );
  if (other === undefined || more.length > 0) return;
  // The change is made, so a missing permission to describe users is no failure.
  const credentials = (await describeUserScramCredentials(admin, [user]).catch(() => undefined))?.get(user);
  const [name, id] = other;
  if (!Array.isArray(credentials) || credentials.every(({ mechanism }) => mechanism !== id)) return;
  const message =
    added.size > 0
      ? `${user} can still authenticate with ${name} and the password that it had. To remove that`
      : `${user} keeps ${name}, and authenticates with that from now on. Only to lock ${user} out`;
  const removal = ['--alter', '--entity-type', 'users', '--entity-name', user, '--delete-config', name];
  io.stderr.write(hintText`${safeLine(message)}, run\n  [[${suggestOnTarget(io, io.calledAs, removal)}]]\n`);
}

/** Runs `--alter`. Throws JavaException, or a KafkaError as the cause of an ExecutionException. */
export async function alter(line: ConfigsCommandLine, entities: Entities, io: CommandContext): Promise<void> {
  await withAdmin(io, addressOf(line), async (admin) => {
    const added = addedConfigs(line, io);
    const deleted = line.explicitValuesOf('delete-config').map((name) => name.trim());
    const isSplit =
      io.tool?.legacyUsages.has('--zookeeper') && entities.types.join() === 'users' && !entities.names.includes('');
    for (const changes of isSplit ? splitByMechanism({ added, deleted }) : [{ added, deleted }])
      await alterEntities(admin, entities, changes);
    const [type] = entities.types;
    const [name] = entities.names;
    if (type === undefined) return;
    if (line.output === 'json') {
      printJson(io, {
        entityType: type,
        entityName: name === '' ? null : name,
        added: Object.fromEntries(added),
        deleted,
      });
    } else if (name === '') printMessage(io, `Completed updating default config for ${type} in the cluster.\n`);
    else printLine(io, `Completed updating config for ${singularOf(type)} ${name}.`);
    if (type === 'brokers' && io.terminal.stderr) printLoggerHint(io, name ?? '', added);
    const warning = type === 'users' && [...added.keys()].some(isScram) && scramNameWarning(name ?? '');
    if (warning && io.terminal.stderr) warn(io, warning);
    if (type === 'users' && io.terminal.stderr)
      await printOtherMechanismHint(admin, name ?? '', { added, deleted }, io);
  });
}
