/** Each way to have a local instance: its files, and its equivalent commands. */
import { join } from 'node:path';
import { withSlashes } from '../../../support/system.ts';
import { ADMIN_PASSWORD, BOB_PASSWORDS, type Plan } from './model.ts';

/** One broker config for each source. */
export const CONFIGS = { override: 'message.max.bytes', file: 'log.segment.bytes', variable: 'log.retention.ms' };

/** The tool and its arguments. */
export type Command = readonly string[];
/** Equivalent sequences of commands, by the label with which a script chooses one. */
export type Alternatives = Readonly<Record<string, readonly Command[]>>;
export type Action = 'start' | 'restart' | 'stop' | 'purge';

export interface Setup {
  /** Its name in scripts. It is also the instance's name, unless Kafka's scripts start it. */
  readonly label: string;
  readonly family: 'serve' | 'cluster' | 'compose' | 'scripts';
  readonly kind: 'broker' | 'cluster' | 'compose';
  readonly brokerCount: number;
  readonly nodeCount: number;
  /** True when it takes `--user`, `--acls` and `--tls`. The others have SASL in their files. */
  readonly hasSecurityFlags: boolean;
  readonly isInDataHome: boolean;
  readonly configSources: readonly (keyof typeof CONFIGS)[];
  /** The first release that has its first complete command line. */
  readonly since: string;
  /** The content of the user's files. `edits` replace broker configs. */
  files(plan: Plan, edits: Properties): Record<string, string>;
  /** The command lines with all options. */
  complete(plan: Plan): Alternatives;
  /** Its own equivalents of `ottla ACTION NAME`. */
  equivalents(plan: Plan): Partial<Record<Action, Alternatives>>;
}

export type Properties = Readonly<Record<string, string | number>>;

const ottla = (words: string, ...more: string[]): Command[] => [['ottla', ...words.split(' '), ...more]];
const override = (name: string, value: string | number): string[] => ['--override', `${name}=${value}`];
const controlFlag = ({ allowsControl }: Plan): string[] => (allowsControl ? ['--allow-control'] : []);
const variableOf = (config: string): string =>
  `KAFKA_${config.replaceAll('_', '__').replaceAll('.', '_').toUpperCase()}`;
const propertiesText = (properties: Properties): string =>
  Object.entries(properties)
    .map(([name, value]) => `${name}=${value}\n`)
    .join('');

/** The variables of the shell that runs a complete command line. */
export function variablesOf({ setup, configValue }: Plan): NodeJS.ProcessEnv {
  return setup.hasSecurityFlags ? { [variableOf(CONFIGS.variable)]: String(configValue) } : {};
}

function flagsOf(plan: Plan): string[] {
  const { setup, port, directory, security, configValue } = plan;
  const users = ['--user', `admin:${ADMIN_PASSWORD}`, '--user', `bob:${BOB_PASSWORDS[0]}`, '--acls'];
  return [
    ...['--port', String(port), ...override(CONFIGS.override, configValue), ...controlFlag(plan)],
    ...(setup.isInDataHome ? [] : ['--data-dir', directory]),
    ...{ plaintext: [], sasl: users, tls: [...users, '--tls'] }[security],
  ];
}

function broker(label: string, isInDataHome: boolean): Setup {
  return {
    label,
    family: 'serve',
    kind: 'broker',
    brokerCount: 1,
    nodeCount: 1,
    hasSecurityFlags: true,
    isInDataHome,
    configSources: ['override', 'file', 'variable'],
    since: '0.5.0',
    files: (plan, edits) => ({ 'server.properties': propertiesText({ [CONFIGS.file]: plan.configValue, ...edits }) }),
    complete(plan) {
      const flags = [...flagsOf(plan), '--config', 'server.properties'];
      if (label !== 'default') return { 'serve OPTIONS': ottla('serve -d --name', label, ...flags) };
      return { 'serve OPTIONS': ottla('serve -d', ...flags), 'start OPTIONS': ottla('start', ...flags) };
    },
    equivalents: () => ({ start: { 'serve --name': ottla('serve -d --name', label) } }),
  };
}

function cluster(label: string, isInDataHome: boolean): Setup {
  const name = isInDataHome ? [] : ['--name', label];
  const subcommands = (...lines: string[]): Alternatives =>
    Object.fromEntries(lines.map((line) => [`cluster ${line}`, ottla(`cluster ${line}`, ...name)]));
  return {
    label,
    family: 'cluster',
    kind: 'cluster',
    brokerCount: 2,
    nodeCount: 2,
    hasSecurityFlags: true,
    isInDataHome,
    configSources: ['override', 'variable'],
    since: isInDataHome ? '0.5.0' : '0.6.0',
    files: () => ({}),
    complete(plan) {
      const flags = ['--brokers', '2', ...name, ...flagsOf(plan)];
      return {
        'cluster start OPTIONS': ottla('cluster start -d', ...flags),
        'cluster up OPTIONS': ottla('cluster up -d', ...flags),
        ...(isInDataHome && { 'start --brokers': ottla('start', ...flags) }),
      };
    },
    equivalents: () => ({
      start: subcommands('up -d', 'start -d'),
      restart: subcommands('restart'),
      stop: subcommands('stop', 'down'),
      purge: subcommands('purge --yes', 'down -v'),
    }),
  };
}

/** The configs of a listener named CLIENT. */
function listenerConfigs({ security }: Plan): Properties {
  const isOpen = security === 'plaintext';
  const credentials = `username="admin" password="${ADMIN_PASSWORD}" user_admin="${ADMIN_PASSWORD}"`;
  return {
    'listener.security.protocol.map': `CLIENT:${isOpen ? 'PLAINTEXT' : 'SASL_PLAINTEXT'},CONTROLLER:PLAINTEXT`,
    'inter.broker.listener.name': 'CLIENT',
    ...(!isOpen && {
      'sasl.enabled.mechanisms': 'PLAIN',
      'sasl.mechanism.inter.broker.protocol': 'PLAIN',
      'listener.name.client.plain.sasl.jaas.config': `org.apache.kafka.common.security.plain.PlainLoginModule required ${credentials};`,
    }),
  };
}

function composeService(plan: Plan, id: number, edits: Properties): object {
  const port = plan.port + id - 1;
  const configs = {
    'node.id': id,
    'process.roles': id === 1 ? 'broker,controller' : 'broker',
    listeners: `CLIENT://:${port}${id === 1 ? ',CONTROLLER://:29093' : ''}`,
    'advertised.listeners': `CLIENT://localhost:${port}`,
    'controller.listener.names': 'CONTROLLER',
    'controller.quorum.voters': '1@kafka-1:29093',
    [CONFIGS.variable]: plan.configValue,
    ...listenerConfigs(plan),
    ...edits,
  };
  const environment = Object.fromEntries(Object.entries(configs).map(([name, value]) => [variableOf(name), value]));
  return { image: 'apache/kafka', ports: [`${port}:${port}`], environment };
}

const COMPOSE: Setup = {
  label: 'shop',
  family: 'compose',
  kind: 'compose',
  brokerCount: 2,
  nodeCount: 2,
  hasSecurityFlags: false,
  isInDataHome: true,
  configSources: ['variable'],
  since: '0.5.0',
  files(plan, edits) {
    const services = { 'kafka-1': composeService(plan, 1, edits), 'kafka-2': composeService(plan, 2, edits) };
    return { 'compose.yaml': JSON.stringify({ services }) };
  },
  complete: (plan) => ({ 'compose up': ottla('compose up -d', ...controlFlag(plan)) }),
  equivalents: () => ({
    start: { 'compose start': ottla('compose start') },
    restart: { 'compose restart': ottla('compose restart') },
    stop: { 'compose stop': ottla('compose stop') },
    purge: { 'compose down -v': ottla('compose down -v') },
  }),
};

const SERVER_STOP = ['kafka-server-stop', 'server.properties'];
const serverStart = ({ configValue }: Plan): Command => [
  ...['kafka-server-start', '-daemon', 'server.properties'],
  ...override(CONFIGS.override, configValue),
];

const KRAFT: Setup = {
  label: 'kraft',
  family: 'scripts',
  kind: 'broker',
  brokerCount: 1,
  nodeCount: 1,
  hasSecurityFlags: false,
  isInDataHome: false,
  configSources: ['override', 'file'],
  since: '0.5.0',
  files: (plan, edits) => ({
    'server.properties': propertiesText({
      'node.id': 1,
      'process.roles': 'broker,controller',
      listeners: `CLIENT://localhost:${plan.port},CONTROLLER://localhost:${plan.port + 3}`,
      'controller.listener.names': 'CONTROLLER',
      'controller.quorum.voters': `1@localhost:${plan.port + 3}`,
      'log.dirs': withSlashes(plan.directory),
      [CONFIGS.file]: plan.configValue,
      ...listenerConfigs(plan),
      ...edits,
    }),
  }),
  complete: (plan) => ({ 'server scripts': [serverStart(plan)] }),
  equivalents: () => ({ stop: { 'server scripts': [SERVER_STOP] } }),
};

/** A ZooKeeper-era cluster, whose two brokers share one file. */
export const CLASSIC: Setup = {
  ...KRAFT,
  label: 'classic',
  kind: 'cluster',
  brokerCount: 2,
  nodeCount: 3,
  since: '0.6.0',
  files: (plan, edits) => ({
    'zookeeper.properties': propertiesText({
      dataDir: withSlashes(join(plan.directory, 'zookeeper')),
      clientPort: plan.port + 2,
    }),
    'server.properties': propertiesText({
      'broker.id': 1,
      listeners: `CLIENT://localhost:${plan.port}`,
      'log.dirs': withSlashes(firstLogDir(plan)),
      'zookeeper.connect': `localhost:${plan.port + 2}`,
      [CONFIGS.file]: plan.configValue,
      ...listenerConfigs(plan),
      ...edits,
    }),
  }),
  complete: (plan) => ({
    'server scripts': [
      ['zookeeper-server-start', '-daemon', 'zookeeper.properties'],
      serverStart(plan),
      [
        ...serverStart(plan),
        ...override('broker.id', 2),
        ...override('listeners', `CLIENT://localhost:${plan.port + 1}`),
        ...override('log.dirs', join(plan.directory, 'logs-2')),
      ],
    ],
  }),
  equivalents: () => ({ stop: { 'server scripts': [SERVER_STOP, ['zookeeper-server-stop', 'zookeeper.properties']] } }),
};

/** The data directory of the first broker. */
export function firstLogDir({ setup, directory }: Plan): string {
  if (setup.kind === 'broker') return directory;
  return join(directory, setup === CLASSIC ? 'logs-1' : 'node-1/data');
}

/** The cluster that `ottla cluster` means without a name. */
export const DEFAULT_CLUSTER = cluster('cluster', true);

/** No step chooses it. */
export const BYSTANDER = broker('bystander', true);

export const SETUPS: readonly Setup[] = [
  ...[broker('default', true), broker('alpha', false), broker('beta', true)],
  ...[DEFAULT_CLUSTER, cluster('lab', false), COMPOSE, KRAFT, CLASSIC],
];
