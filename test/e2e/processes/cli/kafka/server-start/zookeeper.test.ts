/** Goal: a start script for ZooKeeper can check its health, create users and list znodes, before and after a broker has started. */
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { type OttlaOptions, ottla } from '../../../../../support/ottla.ts';
import { freePort, repository } from '../../../../../support/processes.ts';
import { until } from '../../../../../support/wait.ts';
import { newMachine } from './machine.ts';

test("the controller in ZooKeeper's place serves the steps of a start script", async () => {
  const { run, write, env } = newMachine();
  const [port, brokerPort] = [await freePort(), await freePort()];
  const tool = (line: string, options: OttlaOptions = {}) =>
    ottla(line.replace('ZK', `localhost:${port}`), { env, ...options });
  const shell = async (line: string) => {
    const { code, stdout, stderr } = await tool(`zookeeper-shell ${line}`);
    expect(stderr).toContain("answered from the cluster's metadata");
    return code === 0 ? stdout.split('\n')[5] : `${code}: ${stderr.split('\n')[1]}`;
  };
  const send = (word: string, to = port) => text(connect(to, '127.0.0.1').end(word));
  write('zookeeper.properties', 'dataDir=zookeeper', `clientPort=${port}`);
  write(
    'server.properties',
    'broker.id=7',
    `port=${brokerPort}`,
    'log.dirs=logs',
    `zookeeper.connect=localhost:${port}/kafka`,
  );

  await run(
    'kafka-run-class.sh -daemon -name zookeeper org.apache.zookeeper.server.quorum.QuorumPeerMain zookeeper.properties',
  );
  expect([await send('ruok'), await send('ruok\n')]).toEqual(['imok', 'imok']);
  for (const word of ['mntr', 'isro', 'envi', 'wchs'])
    expect(await send(`${word}\n`)).toBe(
      `${word} is not executed because it is not in the whitelist. ottla supports only ruok, srvr and stat.\n`,
    );
  expect(await send('srvr\n')).toMatch(/^Zookeeper version: \d.*\nMode: standalone\n$/s);
  expect(await send('stat\n')).toMatch(/\nClients:\n \/.*\nMode: standalone\n$/s);
  expect([await shell('ZK ls /brokers/ids'), await shell('ZK ls /kafka/brokers/ids')]).toEqual([
    '[]',
    expect.stringMatching(/^1: /),
  ]);
  const created = await tool(
    'kafka-configs --zookeeper ZK/kafka --alter --user ann --add-config SCRAM-SHA-256=[iterations=8192,password=a],SCRAM-SHA-512=[password=a]',
  );
  expect(created.code, created.stderr).toBe(0);

  await run('kafka-run-class.sh -daemon -loggc kafka.Kafka server.properties');
  expect(await send('ruok', brokerPort)).toBe('');
  expect((await tool('kafka-configs --zookeeper ZK/kafka --describe --user ann')).stdout).toMatch(
    /256=iterations=8192.*512=/,
  );
  expect((await tool('kafka-acls --authorizer-properties zookeeper.connect=ZK/kafka --list')).stderr).toContain(
    `:${brokerPort})`,
  );
  await tool('kafka-topics --zookeeper ZK/kafka --create --topic t --config retention.ms=5');
  await until('the topic is known', async () => (await shell('ZK/kafka ls /brokers/topics')) === '[t]');
  expect(await tool('kafka-preferred-replica-election --zookeeper ZK/kafka')).toMatchObject({ code: 0 });
  for (const [line, answer] of Object.entries({
    'ZK ls /': /^\[kafka\]$/,
    'ZK ls /kafka/brokers/ids': /^\[7\]$/,
    'ZK/kafka/brokers ls /ids': /^\[7\]$/,
    'ZK/kafka get /brokers/ids/7': `"port":${brokerPort},`,
    'ZK/kafka get /controller': '"brokerid":7,',
    'ZK/kafka get /brokers/topics/t': '{"partitions":{"0":[7]},',
    'ZK/kafka get /brokers/topics/t/partitions/0/state': '"leader":7,"version":1,"leader_epoch":0,"isr":[7]}',
    'ZK/kafka get /config/topics/t': '{"version":1,"config":{"retention.ms":"5"}}',
    'ZK ls /brokers/ids': '1: Node does not exist: /brokers/ids',
    'ZK/kafka get /brokers/ids/8': '1: Node does not exist',
    'ZK ls /kaf': '1: Node does not exist',
    'ZK/kafka ls /consumers': /^1: .*not served/,
    'ZK/kafka rmr /brokers/topics/t': /^1: .*"rmr" is not supported/,
  }))
    expect(await shell(line), line).toMatch(answer);

  const stdin = 'deleteall /brokers\n\nls /brokers/topics\r\nquit\nls /\n';
  expect(await tool('zookeeper-shell ZK/kafka', { stdin })).toMatchObject({
    code: 1,
    stdout: expect.stringMatching(/path:null\n\[t\]\n$/),
  });
  expect(await tool('zookeeper-shell ZK/kafka', { stdin, terminal: true })).toMatchObject({ code: 0, stdout: '[t]\n' });
}, 120_000);

test('a ZooKeeper-era copy of server.properties runs alone, and is not purged for another chroot', async () => {
  const { run, write, env } = newMachine();
  const [zooKeeper, broker] = [`localhost:${await freePort()}`, `localhost:${await freePort()}`];
  const edits = [
    'broker.id=5',
    `listeners=PLAINTEXT://${broker},CONTROLLER://${zooKeeper}`,
    `controller.quorum.bootstrap.servers=${zooKeeper}`,
    'log.dirs=logs',
    `zookeeper.connect=${zooKeeper}`,
  ];
  write('server.properties', readFileSync(`${repository}/config/server.properties`, 'utf8'), ...edits);
  await run('kafka-server-start.sh -daemon server.properties');
  const codeOf = async (line: string, chroot: string) =>
    (await ottla(`${line} --topic t --zookeeper ${zooKeeper}${chroot}`, { env })).code;
  expect(await codeOf('kafka-topics --create --replica-assignment 5', '/other')).toBe(0);
  for (const config of ['retention.ms=1', 'flush.ms=5,retention.bytes=1']) {
    const line = `kafka-configs --alter --add-config ${config}`;
    expect([await codeOf(line, '/other'), await codeOf(line, '')]).toEqual([1, 0]);
  }
});
