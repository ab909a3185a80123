/** Goal: a file that serves kcat serves ottla. kcat judges generated files against a protected broker, and places the same keys. */
import { createPrivateKey } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { command as consume } from '../../../../src/cli/ottla/consume/command.ts';
import { command as produce } from '../../../../src/cli/ottla/produce/command.ts';
import { settingWarnings } from '../../../../src/cli/targeting/settings/warnings.ts';
import { LIBRDKAFKA_PARTITIONERS } from '../../../../src/client/producer/librdkafka-partitioners.ts';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { jaasConfigText, OAUTH_BEARER_MODULE, PLAIN_MODULE } from '../../../../src/common/security/sasl/jaas.ts';
import { createTempDir, isMissing, removeTempDir, run } from '../../../support/processes.ts';
import { SecuredBroker } from '../../../support/secured-broker.ts';
import { certificateOf, keyStore, TEST_CA, TRUST_STORE } from '../../../support/secured-http.ts';
import { seedOf } from '../../../support/seeds.ts';
import { runCaptured } from '../../../support/tool-io.ts';
import { writeProperties } from './secured/harness.ts';

type Given = Record<string, string>;

const FILE_COUNT = Number(process.env['OTTLA_KCAT_FILES'] ?? 24);
const PASSWORDS = ['plain', 'a"b\\c', "\\u\\n'; x=#", 'ends\\', 'pässwört€', '% y:z'];

describe.skipIf(isMissing('kcat', 'openssl'))("kcat's settings", () => {
  const directory = createTempDir();
  const file = (name: string): string => join(directory, name);
  const write = (name: string, text: string | Buffer): string => {
    writeFileSync(file(name), text);
    return file(name);
  };
  let broker: SecuredBroker;
  let trusts: Given[];
  let identities: Given[];

  beforeAll(async () => {
    const alice = certificateOf('CN=alice');
    const key = createPrivateKey(alice.key);
    const type = key.asymmetricKeyType === 'rsa' ? 'pkcs1' : 'sec1';
    const locked = { format: 'pem', cipher: 'aes-256-cbc', passphrase: 'a\\b' } as const;
    const [ca, certificate] = [write('ca.pem', TEST_CA.certificate), write('alice.pem', alice.certificate)];
    const both = write('both.pem', alice.certificate + alice.key);
    mkdirSync(file('authorities'));
    write('authorities/ca.pem', TEST_CA.certificate);
    await run('openssl', ['rehash', file('authorities')]);
    await run('openssl', ['pkcs12', '-export', '-in', both, '-out', file('alice.p12'), '-passout', 'pass:store']);
    const withKey = (path: string): Given => ({ 'ssl.certificate.location': certificate, 'ssl.key.location': path });
    trusts = [
      { 'ssl.ca.location': ca },
      { 'ssl.ca.location': file('authorities'), 'ssl.cipher.suites': 'HIGH:!aNULL' },
      { 'ssl.ca.location': write('bundle.pem', `# two\n${certificateOf('CN=x').certificate}${TEST_CA.certificate}`) },
      { 'enable.ssl.certificate.verification': 'false' },
      { 'ssl.ca.location': ca, 'ssl.endpoint.identification.algorithm': 'none' },
    ];
    identities = [
      { 'ssl.certificate.location': both, 'ssl.key.location': both },
      withKey(write('old.key', key.export({ type, format: 'pem' }))),
      { ...withKey(write('locked.key', key.export({ type: 'pkcs8', ...locked }))), 'ssl.key.password': 'a\\b' },
      { ...withKey(write('old-locked.key', key.export({ type, ...locked }))), 'ssl.key.password': 'a\\b' },
      { 'ssl.keystore.location': file('alice.p12'), 'ssl.keystore.password': 'store' },
    ];
    const users = new Map(PASSWORDS.map((password, i) => [`user_u${i}`, password]));
    const plain = jaasConfigText({ className: PLAIN_MODULE, options: users });
    const logins = ['login', 'both'].flatMap((listener) => [
      [`listener.name.${listener}.plain.sasl.jaas.config`, plain],
      [`listener.name.${listener}.oauthbearer.sasl.jaas.config`, `${OAUTH_BEARER_MODULE} required;`],
    ]);
    const protocols = 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,LOGIN:SASL_PLAINTEXT,MUTUAL:SSL,BOTH:SASL_SSL';
    const properties = {
      ...TRUST_STORE,
      ...keyStore(certificateOf('CN=node')),
      ...Object.fromEntries(logins),
      'listener.security.protocol.map': protocols,
      'listener.name.mutual.ssl.client.auth': 'required',
      'sasl.enabled.mechanisms': 'PLAIN,OAUTHBEARER',
      'allow.everyone.if.no.acl.found': 'true',
      'num.partitions': '7',
    };
    broker = await SecuredBroker.start(properties, ['MUTUAL', 'BOTH']);
  });
  afterAll(async () => {
    await broker.close();
    removeTempDir(directory);
  });

  /** The settings of the file with a number. Each choice goes round its list, and the seed adds the rest. */
  function generated(number: number): Given {
    const random = seededRandom(seedOf(number));
    const any = <T>(...choices: T[]): T => choices[random.int(choices.length)] as T;
    const round = Math.floor(number / 3);
    const [listener, protocol] = [
      ['LOGIN', 'sasl_plaintext'],
      ['MUTUAL', 'ssl'],
      ['BOTH', 'SASL_SSL'],
    ][number % 3] as [string, string];
    const user = round % (PASSWORDS.length + 1);
    const mechanism = any('sasl.mechanism', 'sasl.mechanisms');
    const token = {
      'enable.sasl.oauthbearer.unsecure.jwt': 'true',
      'sasl.oauthbearer.config': 'principal=bob scope=a,b',
    };
    const login =
      user < PASSWORDS.length
        ? {
            [mechanism]: 'PLAIN',
            'sasl.username': `u${user}`,
            'sasl.password': any('', ' ') + PASSWORDS[user] + any('', ' \r'),
          }
        : { [mechanism]: 'OAUTHBEARER', ...token };
    return {
      [any('bootstrap.servers', 'metadata.broker.list')]: broker.address(listener),
      'security.protocol': protocol,
      ...(listener !== 'MUTUAL' && login),
      ...(listener !== 'LOGIN' && trusts[(round + number) % trusts.length]),
      ...(listener === 'MUTUAL' && identities[round % identities.length]),
      [any('compression.codec', 'compression.type', 'topic.compression.codec')]: any('none', 'gzip', 'lz4', 'zstd'),
      ...any<Given>({}, { acks: '-1' }, { 'request.required.acks': '1' }, { 'max.in.flight': '100' }),
      ...any<Given>(
        {},
        { 'queue.buffering.max.ms': '0.5', 'socket.timeout.ms': '90000' },
        { 'message.timeout.ms': '20000', 'request.timeout.ms': '30000' },
      ),
      ...any<Given>({}, { 'fetch.wait.max.ms': '10' }, { 'topic.auto.offset.reset': 'smallest' }),
    };
  }

  test('a generated file that serves kcat serves ottla, without a warning', { timeout: 300_000 }, async () => {
    const lines = Array.from({ length: FILE_COUNT }, (_, number) => `file ${number}\n`);
    for (const [number, input] of lines.entries()) {
      const settings = generated(number);
      const path = writeProperties(file('kcat.conf'), settings);
      const about = JSON.stringify(settings);
      const ofKcat = await run('kcat', ['-F', path, '-P', '-t', 'judged', '-p', '0'], { input });
      expect(ofKcat.code, about + ofKcat.stderr).toBe(0);
      const written = await runCaptured(produce, ['judged', '-p', '0', '--command-config', path], { stdin: input });
      expect.soft(written, about).toMatchObject({ code: 0, stderr: '' });
      const read = await runCaptured(consume, ['judged', '-p', '0', '-o', '-2', '-e', '--command-config', path]);
      expect.soft(read, about).toMatchObject({ code: 0, stderr: '', stdout: input + input });
    }
  });

  test('a broker is still checked when only the check of its name is off', async () => {
    const settings = { ...generated(2), 'ssl.endpoint.identification.algorithm': 'none' };
    const kept = Object.entries(settings).filter(([name]) => !/^ssl\.ca\.|verification$/.test(name));
    const path = writeProperties(file('kcat.conf'), Object.fromEntries(kept));
    const { code, stderr } = await runCaptured(consume, ['judged', '-e', '--command-config', path]);
    expect([code, stderr]).toEqual([1, expect.stringMatching(/SSL handshake failed/)]);
  });

  test.each([...LIBRDKAFKA_PARTITIONERS.keys()].filter((name) => name !== 'random'))(
    '%s places keys as in kcat',
    async (name) => {
      const keys = Array.from({ length: 40 }, (_, i) => `${'ü'.repeat(i % 5)}key${i}:v\n`).join('');
      const input = name.endsWith('_random') ? keys : `${keys}:an empty key\n`;
      const argv = ['-b', broker.address('PLAINTEXT'), '-t', name];
      expect((await run('kcat', [...argv, '-P', '-K', ':', '-X', `partitioner=${name}`], { input })).code).toBe(0);
      const sent = await runCaptured(produce, [...argv, '--key-separator', ':', '-X', `partitioner=${name}`], {
        stdin: input,
      });
      expect(sent.code, sent.stderr).toBe(0);
      const { stdout } = await runCaptured(consume, [...argv, '-e', '-f', '%p %k\\n']);
      const places = stdout.split('\n').slice(0, -1);
      const count = input.split('\n').length - 1;
      expect([places.length, new Set(places).size]).toEqual([2 * count, count]);
    },
  );

  test('no setting of kcat is taken for a misspelled one', async () => {
    const { stdout } = await run('kcat', ['-X', 'list']);
    const rows = [...stdout.matchAll(/^([a-z][\w.]+) +\| +[CP*] +\|.*$/gm)];
    const names = rows
      .filter(([row]) => !/\*Type: (?:see dedicated API|pointer)/.test(row))
      .map(([, name = '']) => name);
    expect(names.length).toBeGreaterThan(100);
    const layer = { origin: 'kcat.conf', properties: new Map(names.map((name) => [name, 'x'])), isShared: true };
    expect(settingWarnings([layer], []).filter((remark) => remark.includes('no client setting'))).toEqual([]);
  });
});
