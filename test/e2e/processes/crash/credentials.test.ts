/**
 * Goal: who is out stays out. Users and passwords change from start to start, and starts die at random changes of the disk.
 * Applications with former logins try all the time, at every port. None of them may ever get in, and a user whom an ACL denies may
 * never see the topic. OTTLA_CRASH_SEED and OTTLA_CRASH_ROUNDS choose other runs.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { type ClusterSpec, portsOf } from '../../../../src/local/cluster/layout.ts';
import { ottla } from '../../../support/built-ottla.ts';
import { BackgroundProcess, createTempDir, freePort, removeTempDir, repository } from '../../../support/processes.ts';
import { seedOf } from '../../../support/seeds.ts';
import { until } from '../../../support/wait.ts';
import { tryLogin } from '../../crash/try-authentication.ts';

const SEED = seedOf(1, 'OTTLA_CRASH_SEED');
const ROUNDS = Number(process.env['OTTLA_CRASH_ROUNDS'] ?? 14);
const NAMES = ['bob', 'carol'];
const PASSWORDS = ['one', 'two'];
const ALL_LOGINS = NAMES.flatMap((name) => PASSWORDS.map((password) => `${name}:${password}`));
const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'];
const RETRY_MS = 5;

let directory: string;
beforeEach(() => {
  directory = createTempDir();
});
afterEach(() => removeTempDir(directory));

/** Lets applications try their logins until `stop` is called, which returns what they have seen. */
function applications(ports: readonly number[], logins: readonly string[]) {
  const seen = new Set<string>();
  let isStopped = false;
  const loops = ports.flatMap((port) =>
    logins.map(async (user) => {
      for (let i = 0; !isStopped; i++) {
        const mechanism = MECHANISMS[i % MECHANISMS.length] ?? '';
        seen.add(`${user} ${await tryLogin(port, user, mechanism)}`);
        await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
      }
    }),
  );
  return async (): Promise<string[]> => {
    isStopped = true;
    await Promise.all(loops);
    return [...seen].filter((outcome) => !outcome.endsWith('unreachable')).sort();
  };
}

const userOptions = (logins: readonly string[]): string[] => ['admin:a', ...logins].flatMap((user) => ['--user', user]);
const only = (outcomes: readonly string[], logins: readonly string[]): string[] =>
  outcomes.filter((outcome) => logins.some((user) => outcome.startsWith(`${user} `)));

test(`one broker never accepts former credentials, seed ${SEED}`, { timeout: 60_000 + ROUNDS * 10_000 }, async () => {
  const random = seededRandom(SEED);
  const port = await freePort();
  const dataDir = join(directory, 'data');
  const ends = { killed: 0, ready: 0 };
  for (let round = 0; round < ROUNDS; round++) {
    const logins = NAMES.flatMap((name) =>
      random.float() < 0.3 ? [] : `${name}:${PASSWORDS[Math.floor(random.float() * 2)]}`,
    );
    const at = 1 + Math.floor(random.float() * 8);
    const match = ['__cluster_metadata.*\\.log', 'ottla-security'][round % 4 === 1 ? 0 : 1];
    const fault =
      round % 2 === 0
        ? undefined
        : { kind: 'kill', from: 'start', at: at >> (round % 4 === 1 ? 0 : 1) || 1, match, moment: 'after' };
    const stop = round === 0 ? async () => [] : applications([port], ALL_LOGINS);
    const broker = new BackgroundProcess(
      process.execPath,
      [
        ...[
          '--require',
          join(import.meta.dirname, '../../crash/faulty-disk.cjs'),
          join(repository, 'bin/ottla'),
          'serve',
          '--output',
          'json',
        ],
        ...['--port', String(port), '--data-dir', dataDir, '--topic', 'secret', '--acls', ...userOptions(logins)],
        ...[
          '--override',
          'allow.everyone.if.no.acl.found=true',
          '--override',
          'connection.failed.authentication.delay.ms=0',
        ],
      ],
      { env: { OTTLA_FAULTY_DISK: JSON.stringify({ directory: dataDir, fault, speed: 1 }) } },
    );
    await until(
      'the broker is ready or dead',
      () => broker.exit !== undefined || broker.stdout.includes('"ready"') || undefined,
      60_000,
    );
    if (round === 0) {
      const deny = ['--add', '--deny-principal', 'User:*', '--operation', 'All', '--topic', 'secret'];
      const config = [
        '--bootstrap-server',
        `127.0.0.1:${port}`,
        '--command-config',
        join(dataDir, 'client.properties'),
      ];
      expect((await ottla('kafka-acls', [...config, ...deny])).code).toBe(0);
    }
    const outcomes = await stop();
    ends[broker.exit === undefined ? 'ready' : 'killed']++;
    await broker.stop('SIGKILL');
    const former = ALL_LOGINS.filter((user) => !logins.includes(user));
    const wrong = [
      ...only(outcomes, former).filter((outcome) => !outcome.endsWith('is rejected')),
      ...only(outcomes, logins).filter((outcome) => !outcome.endsWith('gets in')),
    ];
    expect(wrong, `round ${round} with ${logins}: ${broker.stderr}`).toEqual([]);
  }
  expect(Math.min(ends.killed, ends.ready)).toBeGreaterThan(0);
});

test('a cluster: a dropped user and an old password get in nowhere, and the new password is never rejected', {
  timeout: 240_000,
}, async () => {
  const verb = (...args: string[]) =>
    ottla('ottla', ['cluster', ...args, '--data-dir', directory], { timeoutMs: 90_000 });
  try {
    const first = await verb(
      'start',
      '--detach',
      '--port',
      '0',
      '--override',
      'delegation.token.secret.key=k',
      ...userOptions(['bob:one', 'carol:one']),
    );
    expect(first.code, first.stderr).toBe(0);
    const { nodes } = JSON.parse(readFileSync(join(directory, 'cluster.json'), 'utf8')) as ClusterSpec;
    const tokens = (...args: string[]) =>
      ottla('kafka-delegation-tokens', [
        '--bootstrap-server',
        `localhost:${nodes[0]?.port}`,
        '--command-config',
        join(directory, 'client.properties'),
        ...args,
      ]);
    expect(
      (await tokens('--create', '--max-life-time-period', '-1', '--owner-principal', 'User:bob')).stdout,
    ).toContain('User:bob');
    await verb('stop');
    const former = applications(nodes.flatMap(portsOf), ['bob:one', 'carol:one']);
    const present = applications(
      nodes.flatMap(({ port }) => port ?? []),
      ['carol:two'],
    );
    const second = await verb('start', '--detach', ...userOptions(['carol:two']));
    expect({ former: await former(), present: await present() }).toEqual({
      former: ['bob:one is rejected', 'carol:one is rejected'],
      present: ['carol:two gets in'],
    });
    expect(second.stdout).toContain('cluster of 3 brokers ready');
    expect((await tokens('--describe')).stdout).toContain('Total number of tokens : 0');
  } finally {
    await verb('purge', '--yes');
  }
});
