/**
 * Goal: the files that people give to a broker and to the tools have their effect as they were saved, or stop the command with
 * the cause. No such file leaves a broker without its login.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { readJaasFile } from '../../../../src/common/network/sasl/jaas-file.ts';
import { joinAlone } from '../../../support/joined-group.ts';
import { ottlaWith } from '../../../support/ottla.ts';
import { isInstalled, repository, run } from '../../../support/processes.ts';
import { connectTo } from '../../../support/raw-client.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import { until } from '../../../support/wait.ts';

let bench: ToolFixture;
beforeAll(async () => {
  bench = await ToolFixture.start([{ name: 't' }]);
  await bench.produce('t', 0, 5);
  mkdirSync(join(bench.directory, 'subdir'));
});
afterAll(() => bench.close());

const utf16 = (text: string): Buffer => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le');
const write = (content: string | Buffer, name = 'f'): void => writeFileSync(join(bench.directory, name), content);
const ottla = ottlaWith(() => ({ cwd: bench.directory }));

async function tool(line: string): Promise<string> {
  const [name = '', ...words] = line.split(' ');
  const bootstrap = name === 'exec' ? [] : ['--bootstrap-server', bench.broker.bootstrapServers];
  const { stdout, stderr } = await ottla([name, ...bootstrap, ...words]);
  return stderr + stdout;
}

describe('a broker', () => {
  const SECURED =
    'listeners=SASL_PLAINTEXT://localhost:0\nsecurity.inter.broker.protocol=SASL_PLAINTEXT\nsasl.enabled.mechanisms=PLAIN\nsasl.mechanism.inter.broker.protocol=PLAIN\n';
  const JAAS =
    'KafkaServer {\n org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="ä" user_a="ä";\n};\n';
  const jaasOption = (name: string): string => `-Djava.security.auth.login.config=${join(bench.directory, name)}`;

  /** Starts a broker and stops it again. Returns the exit code and the messages. */
  async function start(config: string, jaas: string): Promise<[number, string]> {
    const env = { KAFKA_OPTS: jaasOption(jaas), XDG_RUNTIME_DIR: bench.directory };
    const serving = ottla(['serve', '--ephemeral', '--no-page', '--config', config], { env });
    await until('it is ready or has ended', () => serving.hasEnded || serving.io.stdout.text.includes('ready'));
    serving.io.interrupt('SIGINT');
    const { code, stderr } = await serving;
    return [code, stderr];
  }

  test.each([
    ['a mark', `\ufeff${SECURED}`, 'f', 'none', 'none does not exist'],
    ['UTF-16', utf16(SECURED), 'f', 'subdir', 'subdir is a directory, not a file'],
    ['a no-break space', `\u00a0${SECURED}`, 'f', 'none', 'f has a no-break space (U+00A0) in the name in line 1'],
    ['no text', Buffer.from([0x50, 0x4b, 3, 4, 0, 0]), 'f', 'none', 'f is not text'],
    ['too much', Buffer.alloc(5 * 1024 * 1024, '#'), 'f', 'none', 'f is larger than the limit of 4 MiB'],
    ['a directory', '', 'subdir', 'none', 'subdir is a directory, not a file'],
    [
      'a placeholder',
      `${SECURED}config.providers=file\nssl.key.password=$\{file:/none:a}`,
      'f',
      'none',
      'ssl.key.password needs the config provider file',
    ],
  ])('with %s in its settings does not start open', async (_, content, config, jaas, message) => {
    write(content);
    expect(await start(config, jaas)).toEqual([1, expect.stringContaining(message)]);
  });

  test('starts from files in UTF-16, and says that Kafka would not', async () => {
    write(utf16(SECURED));
    write(utf16(JAAS), 'jaas');
    expect(await start('f', 'jaas')).toEqual([0, expect.stringMatching(/f is in UTF-16.*\n.*jaas is in UTF-16LE/)]);
  });

  test('reads a JAAS file as it was saved, and names a pasted character', () => {
    for (const content of [`\ufeff${JAAS}`, utf16(JAAS), Buffer.from(JAAS, 'latin1')]) {
      write(content);
      const warnings: string[] = [];
      const file = readJaasFile(jaasOption('f'), (text) => warnings.push(text));
      expect([file?.sections.get('KafkaServer')?.[0]?.options.get('user_a'), warnings.length]).toEqual(['ä', 1]);
    }
    write(JAAS.replace(' user_a', '\u00a0user_a'));
    expect(() => readJaasFile(jaasOption('f'))).toThrow(/a no-break space .*line 2/);
    write(JAAS.replace('"a"', '“a”'));
    expect(() => readJaasFile(jaasOption('f'))).toThrow('a typographic quote');
  });
});

const partitions = (count: number): string =>
  JSON.stringify({ partitions: Array.from({ length: count }, (_, partition) => ({ topic: 't', partition })) });
const offsetFile = (offset: string): string => `{"partitions":[{"topic":"t","partition":0,"offset":${offset}}]}`;
const DELETE = 'kafka-delete-records --offset-json-file f';
const ELECT = 'kafka-leader-election --election-type preferred --path-to-json-file f';
const RESET = 'kafka-consumer-groups --reset-offsets --group g --dry-run --from-file f';

test.each([
  [
    'kafka-topics --list --command-config f',
    '\ufeffsecurity.protocol=NONE',
    /^WARNING: f has a byte order mark[^\n]*\n(?!WARN).*NONE/s,
  ],
  [DELETE, utf16(`${offsetFile('1')}}\n`), /f is in UTF-16LE.*the rest is ignored.*low_watermark: 1/s],
  [DELETE, offsetFile('2.0'), /Expected `Long` value, received 2\.0/],
  [DELETE, offsetFile('9007199254740993'), /at most 9007199254740991, received 9007199254740993/],
  [DELETE, '['.repeat(20_000), /f is nested more than 500 levels deep/],
  [DELETE, Buffer.from('{\n"é":1}', 'latin1'), /Unable to read file f: it is not UTF-8 in line 2/],
  [ELECT, partitions(100_001), /has 100001 entries, and the limit is 100000/],
  ['kafka-reassign-partitions --verify --reassignment-json-file f', '{"a":“b”}', /f is not valid JSON: .*“/],
  [RESET, 't,0,\n', /f has no offset in the line "t,0,"/],
  ['doctor --command-config f', '\0', /^ottla doctor: f is not text.*\n$/],
  [RESET, utf16('t,0,3,\n\n'), /g +t +0 +3/],
])('%s reads its file, or names what is wrong with it: %#', async (line, content, expected) => {
  write(content);
  expect(await tool(line)).toMatch(expected);
});

test.runIf(isInstalled('bash'))('settings in a pipe count, although a tool reads them twice', async () => {
  const line = `"$0" bin/ottla topics --list --command-config <(printf 'client.dns.lookup=nonsense\\nbootstrap.servers=%s' "$1")`;
  const { stdout, stderr } = await run('bash', ['-c', line, process.execPath, bench.broker.bootstrapServers], {
    cwd: repository,
  });
  expect(stdout + stderr).toContain('nonsense');
});

test('the group of Connect workers is not described as a consumer group', async () => {
  const connection = await connectTo(bench.broker.bootstrapServers);
  await joinAlone(connection, { groupId: 'connect-cluster', protocolType: 'connect' }).finally(() =>
    connection.close(),
  );
  const cause = 'java.lang.IllegalArgumentException: GroupId connect-cluster is not a consumer group (connect).\n';
  expect(await tool('kafka-consumer-groups --describe --group connect-cluster')).toBe(
    `java.util.concurrent.ExecutionException: ${cause}Caused by: ${cause}\nError: Executing consumer group command failed due to ${cause}`,
  );
});

test('-- is not the value of an option', async () => {
  expect(await tool('exec --topic -- node')).toMatch(/^ottla exec: option '-t, --topic <.*>' argument missing/);
});
