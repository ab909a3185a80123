/** Goal: a command line with a word that was not read as meant acts on no default broker or directory, and a person learns which word. */
import { describe, expect, test } from 'vitest';
import { type Broker, startBroker } from '../../../src/index.ts';
import { loadTool, toolNames } from '../../support/commands.ts';
import { ottla } from '../../support/ottla.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { sharedSetup } from '../../support/shared-setup.ts';
import type { ToolResult } from '../../support/tool-io.ts';

const home = createTempDir();
let usual: Broker;
let named: Broker;
sharedSetup(async () => {
  const topics = [{ name: 'stock', records: ['tea'] }];
  [usual, named] = await Promise.all([startBroker({ topics, page: true }), startBroker({ topics })]);
  return async () => {
    await Promise.all([usual.close(), named.close()]);
    removeTempDir(home);
  };
});

/** Splits the line at plain spaces, as a shell does; `␣` is a space in quotes. `NAMED` is the address of the other broker. */
function run(line: string, { isTerminal = false, hasDefault = true } = {}): Promise<ToolResult> {
  const [name = '', ...words] = line.replace('NAMED', named.bootstrapServers).split(' ');
  const defaults = { OTTLA_BOOTSTRAP_SERVERS: usual.bootstrapServers, OTTLA_URL: usual.url };
  return ottla([name, ...words.map((word) => word.replaceAll('␣', ' '))], {
    stdin: 'coffee\n',
    cwd: home,
    calledAs: name,
    env: { HOME: home, TMPDIR: home, XDG_DATA_HOME: home, ...(hasDefault && defaults) },
    terminal: { stdin: false, stdout: isTerminal, stderr: isTerminal },
  });
}

/** Ways to name a broker that no parser understands, each with a part of the sentence about it. */
const SLIPS = [
  ['\u2013bootstrap-server NAMED', '"\u2013bootstrap-server" has an en dash (U+2013); type --bootstrap-server again'],
  ['\u2014bootstrap-server=NAMED', 'an em dash (U+2014)'],
  ['\u2212\u2212bootstrap-server NAMED', 'a minus sign (U+2212)'],
  ['\u2011\u2011bootstrap\u2011server NAMED', 'a non-breaking hyphen (U+2011)'],
  ['--bootstrap\u2011server NAMED', 'a non-breaking hyphen (U+2011)'],
  ['\u2013-bootstrap-server NAMED', 'an en dash (U+2013)'],
  ['-\u2013bootstrap-server NAMED', 'an en dash (U+2013)'],
  ['\uff0d\uff0dbootstrap-server NAMED', 'a typographic dash (U+FF0D)'],
  ['--bootstrap-server\u00a0NAMED', 'a non-breaking space (U+00A0)'],
  ['\u00a0--bootstrap-server NAMED', 'a non-breaking space (U+00A0)'],
  ['\u200b--bootstrap-server NAMED', 'a zero-width space (U+200B)'],
  ['--boot\u00adstrap-server NAMED', 'a soft hyphen (U+00AD)'],
  ['\u201c--bootstrap-server NAMED\u201d', 'a typographic quote (U+201C)'],
  ['␣--bootstrap-server␣NAMED', '--bootstrap-server is not read as an option'],
  ['NAMED', '" belongs to no option; the address of a broker follows --bootstrap-server'],
] as const;

/** The same after the value of an option, or in its place. */
const SLIPS_IN_VALUES = [
  ['a\u00a0--bootstrap-server\u00a0NAMED', 'has a non-breaking space (U+00A0); type --bootstrap-server again'],
  ['a\u200b--bootstrap-server=NAMED', 'a zero-width space'],
  ['a␣--bootstrap-server␣NAMED', '--bootstrap-server is not read as an option'],
  ['\u2013bootstrap-server=NAMED', 'an en dash'],
  ['--bootstrap-server=NAMED', 'lacks its value, and has taken --bootstrap-server for it'],
  ['a\u202f--command-config\u202fother.properties', 'type --command-config again'],
] as const;

async function expectUsageError(line: string, sentence: string): Promise<void> {
  for (const isTerminal of [false, true]) {
    const { code, stdout, stderr: shown } = await run(line, { isTerminal });
    // At a terminal, ottla's own commands put the hint on a line of its own.
    const stderr = shown.replace(/\.\nT(ype|he) /, '; t$1 ').replace('.\nIt ', '. It ');
    expect({ line, code, stdout, stderr }).toEqual({
      line,
      code: 1,
      stdout: '',
      stderr: expect.stringContaining(sentence),
    });
    expect(stderr).not.toContain('Using ');
  }
  expect(await usual.topics()).toEqual(['stock']);
  expect(await usual.records('stock')).toHaveLength(1);
}

describe('without an address that the parser finds', () => {
  test.each(SLIPS)('%j changes nothing at the default broker', async (slip, sentence) => {
    await expectUsageError(`kafka-topics ${slip} --delete --topic stock`, sentence);
    await expectUsageError(`ottla topics --create --topic more ${slip}`, sentence);
    await expectUsageError(`ottla topics empty stock ${slip}`, sentence);
    await expectUsageError(`ottla consume stock --exit ${slip}`, sentence);
    await expectUsageError(`ottla clear ${slip}`, sentence.includes('U+') ? sentence : 'too many arguments');
  });

  test.each(SLIPS_IN_VALUES)('the value %j changes nothing at the default broker', async (slip, sentence) => {
    await expectUsageError(`kafka-topics --delete --topic stock --config ${slip}`, sentence);
    await expectUsageError(`kafka-consumer-groups --delete --group ${slip}`, sentence);
    await expectUsageError(`ottla consume stock --exit --group ${slip}`, sentence);
    await expectUsageError(`ottla produce stock --key ${slip}`, sentence);
  });

  test("every one of Kafka's tools fails", async () => {
    const names = toolNames().filter((name) => /^kafka-(?!dump-log|storage|server-start|run-class)/.test(name));
    for (const name of names) {
      const { code, stderr } = await run(`${name} \u2013bootstrap-server NAMED`, { isTerminal: true });
      expect({ name, code, stderr }).toEqual({ name, code: 1, stderr: expect.stringContaining('en dash') });
      // argparse4j rejects a plain word by itself.
      const isLenient = 'options' in ((await loadTool(name))?.tool ?? {}) || name === 'kafka-server-stop';
      const usageError = isLenient
        ? /"extra" belongs to no option/
        : /(?:unrecognized\s+arguments|invalid\s+choice):\s+'extra/;
      expect(await run(`${name} extra`), name).toMatchObject({ code: 1, stderr: expect.stringMatching(usageError) });
    }
  });

  test.each([
    ['kafka-topics --create --topic more \u2013partitions 3', 'type --partitions again'],
    ['kafka-topics --create --topic --partitions 3', '--topic lacks its value, and has taken --partitions for it'],
    ['kafka-topics --zookeeper z:2181 --list \u2013bootstrap-server NAMED', 'en dash'],
    ['kafka-transactions describe --transactional-id \u2013bootstrap-server=NAMED', 'en dash'],
    ['kafka-producer-perf-test --command-property a=b \u2013bootstrap-server=NAMED', 'en dash'],
    ['kafka-server-stop --process-role=broker \u2013node-id=1', 'type --node-id again'],
    ['kafka-server-stop --nodeid=1', 'nodeid is not a recognized option'],
    ['kafka-server-stop --node-id', 'requires an argument'],
    ['ottla force rebalance \u2013bootstrap-server=NAMED', 'en dash'],
    ['ottla cluster stop \u2013data-dir=other', 'type --data-dir again'],
    ['ottla cluster purge --yes \u2013data-dir other', 'type --data-dir again'],
    ['ottla compose down \u2013p other', 'type -p again'],
    ['ottla serve --port 0 --override a=b\u00a0--data-dir\u00a0other', 'type --data-dir again'],
    ['ottla exec \u2013brokers 3 -- true', 'type --brokers again'],
    ['ottla \u2013help', 'unknown command "\u2013help". It has an en dash (U+2013).'],
  ])('%j is rejected', expectUsageError);

  test('the usage error is JSON when the command line asks for that', async () => {
    for (const command of ['kafka-topics --list', 'ottla topics --list', 'ottla topics']) {
      const { code, stdout } = await run(`${command} --output json \u2013bootstrap-server NAMED`);
      expect([code, JSON.parse(stdout)]).toMatchObject([
        1,
        { error: expect.stringContaining('en dash'), code: 'USAGE_ERROR' },
      ]);
    }
  });

  test("a script without a default address gets Kafka's error, unless the tool has a default of its own", async () => {
    const slip = '\u2013bootstrap-server NAMED';
    const options = { hasDefault: false };
    expect(await run(`kafka-topics --list ${slip}`, options)).toEqual(await run('kafka-topics --list', options));
    // Without --application-id the tool would end before it connects.
    expect((await run(`kafka-streams-application-reset ${slip}`, options)).stderr).toContain('en dash');
  });

  test.each([
    'kafka-topics --list password=secret',
    'kafka-topics --list https://admin:secret@NAMED',
    'kafka-topics --list \u2013command-property=password=secret',
    'ottla serve \u2013user admin:secret',
    'ottla serve \u2013user\u00a0admin:secret',
    'ottla serve --user admin:secret\u00a0--data-dir\u00a0other',
  ])('the usage error for %j shows no password', async (line) => {
    expect(await run(line)).toMatchObject({ code: 1, stderr: expect.not.stringContaining('secret') });
  });
});

describe('the default broker is still used', () => {
  test.each([
    'kafka-topics --list ',
    'ottla topics --list --output json',
    'kafka-consumer-groups --list --state --type',
    'ottla consume stock --exit --grep a\u2013b\u00a0c --key \u{1f468}\u200d\u{1f373}',
    'ottla consume stock --exit --grep --max',
    'ottla consume stock --exit --grep=--bootstrap-server --key use␣--max␣here',
    'ottla consume stock --exit --key host:9092',
  ])('for %j', async (line) => {
    const { code, stderr } = await run(line, { isTerminal: true });
    expect({ code, stderr }).toEqual({ code: 0, stderr: expect.not.stringMatching(/U\+|option/) });
  });

  test('for an id that looks like an address', async () => {
    expect((await run('ottla force expire-transaction pay:0')).stderr).toMatch(/^ottla force: .*pay:0/);
  });
});

describe('with an address', () => {
  test("a script gets Kafka's behaviour, and a person also gets a warning", async () => {
    const line = 'kafka-topics --bootstrap-server NAMED --list \u2013exclude-internal';
    expect(await run(line)).toEqual({ code: 0, stdout: 'stock\n', stderr: '' });
    expect(await run(line, { isTerminal: true })).toMatchObject({
      code: 0,
      stderr: 'ottla: "\u2013exclude-internal" has an en dash (U+2013); type --exclude-internal again\n',
    });
  });

  test.each([
    ['kafka-topics --bootstrap-server NAMED --list --exclude\u2011internal', 'a non-breaking hyphen'],
    [
      'kafka-topics --bootstrap-server NAMED --describe --topic \u201cstock\u201d',
      'the word after --topic has a typographic quote',
    ],
    ['ottla consume --bootstrap-server NAMED stock \u2013exit', 'type --exit again'],
  ])('a person learns why %j fails', async (line, sentence) => {
    expect(await run(line, { isTerminal: true })).toMatchObject({ code: 1, stderr: expect.stringContaining(sentence) });
  });

  test.each([
    ['one', 'kafka-console-producer -bootstrap-server NAMED'],
    ['two', 'kafka-console-producer --command-property bootstrap.servers=NAMED'],
  ])('the topic %s of %j is made at the named broker', async (topic, line) => {
    expect(await run(`${line} --topic ${topic}`)).toMatchObject({ code: 0 });
    expect([await usual.topics(), await named.topics()]).toEqual([['stock'], expect.arrayContaining([topic])]);
  });
});
