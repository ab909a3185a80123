/** A secured broker of Apache Kafka as a team would share it, with ottla's profiles for its users. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { systemRandom } from '../../../../../src/common/base/random.ts';
import { createCa, issueCertificate } from '../../../../../src/common/security/certificates/certificates.ts';
import type { Target } from '../../../../admin/operations/named/target.ts';
import { ottla } from '../../../../support/ottla.ts';
import { createTempDir, freePort, removeTempDir, run } from '../../../../support/processes.ts';
import type { ToolResult } from '../../../../support/tool-io.ts';
import { until } from '../../../../support/wait.ts';
import {
  jaasConfig,
  type Properties,
  passwordOf,
  storeProperties,
  writeProperties,
} from '../../clients/secured/harness.ts';
import { type Defer, type Release, startTools, type ToolName } from './releases.ts';

export const SCRAM = 'SCRAM-SHA-512';

/** Options of `expect.poll`. Kafka confirms a change before its broker knows it. */
export const SOON = { timeout: 60_000, interval: 200 } as const;

/** The time limits of ottla's views follow this setting. A busy machine may make the broker slow. */
export const PATIENCE = { 'default.api.timeout.ms': '120000' } as const;

interface Listener {
  readonly protocol: string;
  /** The address on which the broker listens. */
  readonly bound: string;
  readonly advertised: string;
}

/**
 * `inner` is for Apache's tools, whose anonymous user may do everything. Clients of `forwarded` and `named` need a tunnel: one
 * advertises a closed port, and the other a name that does not resolve.
 */
type Listeners = Readonly<Record<'inner' | 'secured' | 'forwarded' | 'named', Listener>>;

async function chooseListeners(): Promise<Listeners> {
  const [port, closedPort] = [await freePort(), await freePort()];
  const at = (offset: number): string => `127.0.0.1:${port + offset}`;
  return {
    inner: { protocol: 'PLAINTEXT', bound: at(0), advertised: at(0) },
    secured: { protocol: 'SASL_SSL', bound: at(1), advertised: `localhost:${port + 1}` },
    forwarded: { protocol: 'PLAINTEXT', bound: at(2), advertised: `127.0.0.1:${closedPort}` },
    named: { protocol: 'SASL_SSL', bound: at(3), advertised: 'kafka.invalid:9093' },
  };
}

/** The certificate has the advertised names, and not the address 127.0.0.1. */
function writeCertificate(directory: string): void {
  const common = { nowMs: Date.now(), random: systemRandom };
  const authority = createCa({ ...common, subject: 'CN=Test CA' });
  const hosts = ['localhost', 'kafka.invalid'];
  const { key, certificate } = issueCertificate(authority, { ...common, subject: 'CN=broker', hosts });
  writeFileSync(join(directory, 'ca.pem'), authority.certificate);
  writeFileSync(join(directory, 'chain.pem'), certificate);
  writeFileSync(join(directory, 'key.pem'), key);
}

function brokerProperties(directory: string, listeners: Listeners): Properties {
  const each = (format: (listener: Listener) => string): string =>
    Object.entries(listeners)
      .map(([name, listener]) => `${name.toUpperCase()}:${format(listener)}`)
      .join(',');
  // Kafka 2.8 reads a PEM file only if its key is encrypted.
  const inline = (name: string): string => readFileSync(join(directory, name), 'utf8').replaceAll(/\r?\n/g, ' ');
  return {
    listeners: each(({ bound }) => `//${bound}`),
    'advertised.listeners': each(({ advertised }) => `//${advertised}`),
    'listener.security.protocol.map': each(({ protocol }) => protocol),
    'inter.broker.listener.name': 'INNER',
    'ssl.keystore.type': 'PEM',
    'ssl.keystore.key': inline('key.pem'),
    'ssl.keystore.certificate.chain': inline('chain.pem'),
    'sasl.enabled.mechanisms': SCRAM,
    'listener.name.secured.scram-sha-512.sasl.jaas.config': jaasConfig(SCRAM, 'broker'),
    'listener.name.named.scram-sha-512.sasl.jaas.config': jaasConfig(SCRAM, 'broker'),
    'super.users': 'User:ANONYMOUS;User:admin',
    'broker.rack': 'east',
    'auto.create.topics.enable': 'false',
    'num.network.threads': '1',
    'offsets.topic.num.partitions': '3',
    'offsets.topic.replication.factor': '1',
    'transaction.state.log.replication.factor': '1',
    'transaction.state.log.min.isr': '1',
    'group.initial.rebalance.delay.ms': '0',
    'log.cleaner.dedupe.buffer.size': '2000000',
  };
}

export class SharedCluster {
  readonly directory = createTempDir();
  readonly listeners: Listeners;
  readonly #runTool: ReturnType<typeof startTools>;

  private constructor(release: Release, listeners: Listeners, defer: Defer) {
    defer(() => removeTempDir(this.directory));
    this.listeners = listeners;
    this.#runTool = startTools(release, defer);
  }

  /** The profile `admin` is the default, and may do everything. `team` may read, write and describe names that start with `team.`. */
  static async start(release: Release, defer: Defer): Promise<SharedCluster> {
    expect(await run(release.script, ['install'], { timeoutMs: 300_000 })).toMatchObject({ code: 0 });
    const cluster = new SharedCluster(release, await chooseListeners(), defer);
    writeCertificate(cluster.directory);
    await release.start(cluster.directory, brokerProperties(cluster.directory, cluster.listeners), defer);
    await cluster.apache(
      'acls',
      '--add --allow-principal User:team --operation Read --operation Write --operation Describe --topic team. --resource-pattern-type prefixed',
    );
    await cluster.apache(
      'acls',
      '--add --allow-principal User:team --operation Read --group team. --resource-pattern-type prefixed',
    );
    await until('the broker knows the ACLs', async () => (await cluster.apache('acls', '--list')).includes('GROUP'));
    for (const user of ['admin', 'team']) {
      await cluster.apache('configs', `--alter --user ${user} --add-config ${SCRAM}=[password=${passwordOf(user)}]`);
      await cluster.addProfile(user);
      await until(
        `the broker knows ${user}`,
        async () => (await cluster.attempt(`topics --profile ${user}`)).code === 0,
      );
    }
    await cluster.ottla('profile use admin');
    return cluster;
  }

  get modelTarget(): Target {
    const ssl = { ca: readFileSync(join(this.directory, 'ca.pem')) };
    return { address: this.listeners.inner.advertised, scram: { address: this.listeners.secured.advertised, ssl } };
  }

  /** Adds a profile for a user, from the file `USER.properties`. */
  async addProfile(user: string): Promise<void> {
    writeProperties(join(this.directory, `${user}.properties`), {
      'security.protocol': 'SASL_SSL',
      'sasl.mechanism': SCRAM,
      'sasl.jaas.config': jaasConfig(SCRAM, user),
      ...PATIENCE,
      ...storeProperties(join(this.directory, 'ca.pem')),
    });
    await this.ottla(`profile add ${user} -b ${this.listeners.secured.advertised} --command-config ${user}.properties`);
  }

  /** Returns the output of one of Apache's tools, which must succeed. */
  async apache(tool: ToolName, line: string): Promise<string> {
    const server = tool === 'dump-log' ? [] : ['--bootstrap-server', this.listeners.inner.bound];
    const result = await this.#runTool(tool, [...server, ...line.split(' ')]);
    expect(result.code, `kafka-${tool} ${line}: ${result.stdout}${result.stderr}`).toBe(0);
    return result.stdout;
  }

  /** Creates a topic of one partition with Apache's tool, and waits until the broker leads it. */
  async createTopic(topic: string): Promise<void> {
    await this.apache('topics', `--create --topic ${topic} --partitions 1 --replication-factor 1`);
    const isLed = async (): Promise<boolean> =>
      /"endOffset": 0/.test((await this.attempt(`topics describe ${topic} --json`)).stdout);
    await until(`the broker leads ${topic}`, isLed);
  }

  /** Reads the first records of a partition with Apache's console consumer. */
  readWithApache(topic: string, partition: number, count: number, ...options: string[]): Promise<string> {
    const line = `--topic ${topic} --partition ${partition} --offset earliest --max-messages ${count}`;
    return this.apache('console-consumer', [line, ...options].join(' '));
  }

  /** Runs a command of ottla, which may fail. */
  attempt(line: string, input = ''): Promise<ToolResult> {
    const env = { XDG_CONFIG_HOME: join(this.directory, 'config'), XDG_DATA_HOME: join(this.directory, 'instances') };
    return ottla(`ottla ${line}`, { stdin: input, cwd: this.directory, calledAs: 'ottla', columns: 200, env });
  }

  /** Returns the output of a command of ottla, which must succeed. */
  async ottla(line: string, input = ''): Promise<string> {
    const { code, stdout, stderr } = await this.attempt(line, input);
    expect(code, `ottla ${line}: ${stdout}${stderr}`).toBe(0);
    return stdout;
  }

  /** Returns the stderr of a command of ottla, which must fail. */
  async failure(line: string, input = ''): Promise<string> {
    const { code, stdout, stderr } = await this.attempt(line, input);
    expect(code, `ottla ${line}: ${stdout}${stderr}`).toBe(1);
    return stderr;
  }

  async json(line: string): Promise<unknown> {
    return JSON.parse(await this.ottla(`${line} --json`));
  }
}
