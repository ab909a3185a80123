/**
 * Goal: the six tests that teams want work with kafkajs, confluent-kafka, franz-go and the Java client, steered by HTTP alone.
 *
 * Each client is a small application that obeys lines on its stdin: `send TOPIC VALUE idempotent|plain` prints `sent` or `failed`;
 * `join GROUP TOPIC` prints `assigned` and `record VALUE`; `leave` prints `left`. Its session timeout is five minutes.
 */
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { call, type Owned, startOwned } from '../../../services/test-api/harness.ts';
import { linesOf, WITH_KAFKA_LIBRARIES } from '../../../support/java.ts';
import {
  apacheKafka,
  BackgroundProcess,
  createTempDir,
  isMissing,
  removeTempDir,
  repository,
} from '../../../support/processes.ts';
import { until } from '../../../support/wait.ts';

const programs = join(repository, 'test/e2e/interop/clients/six-tests');
const python = process.env['OTTLA_PYTHON'] ?? join(repository, 'node_modules/.cache/ottla-python/bin/python');
const directory = createTempDir();
afterAll(() => removeTempDir(directory));

async function goCommand(): Promise<string[]> {
  await linesOf('go', ['build', '-C', 'test/e2e/interop/clients/franz-go', '-o', join(directory, 'app'), './app']);
  return [join(directory, 'app')];
}

async function javaCommand(): Promise<string[]> {
  await linesOf(apacheKafka, ['install']);
  return ['java', ...WITH_KAFKA_LIBRARIES, join(programs, 'App.java')];
}

const CLIENTS = [
  { client: 'kafkajs', needs: [], command: async () => [process.execPath, join(programs, 'app.mjs')] },
  { client: 'confluent-kafka', needs: [python], command: async () => [python, join(programs, 'app.py')] },
  { client: 'franz-go', needs: ['go'], command: goCommand },
  { client: 'java', needs: [apacheKafka], command: javaCommand },
];

let owned: Owned;
beforeAll(async () => {
  owned = await startOwned();
});
afterAll(() => owned.close());

async function steer(route: string, body?: object) {
  const { status, json } = await call(owned.url, route, body);
  expect(status, json.message).toBe(200);
  return json;
}

async function valuesIn(topic: string): Promise<string[]> {
  return (await steer(`GET /topics/${topic}/records`)).records.map(({ value }: { value: string }) => value);
}

for (const { client, needs, command } of CLIENTS) {
  describe.skipIf(isMissing(...needs))(client, () => {
    let app: BackgroundProcess;
    let readCount = 0;
    beforeAll(async () => {
      const [program = '', ...args] = await command();
      app = new BackgroundProcess(program, [...args, owned.bootstrapServers]);
    }, 300_000);
    afterAll(() => app.stop('SIGKILL'));

    /** The next line of the application. */
    async function next(): Promise<string> {
      const line = await until(`${client} prints a line`, () => app.stdout.split('\n').slice(readCount, -1)[0]);
      readCount++;
      return line;
    }

    function tell(line: string): Promise<string> {
      app.child.stdin.write(`${line}\n`);
      return next();
    }

    async function newTopic(name: string): Promise<string> {
      await steer('POST /topics', { name: `${client}-${name}` });
      return `${client}-${name}`;
    }

    const hitsOf = async ({ id }: { id: unknown }): Promise<number> => (await steer(`GET /faults/${id}`)).hits;

    test('the producer survives two seconds of latency', async () => {
      const topic = await newTopic('slow');
      const fault = await steer('POST /faults', { api: 'Produce', topic, delayMs: 2000 });
      expect(await tell(`send ${topic} tea idempotent`)).toBe('sent');
      expect([await hitsOf(fault), await valuesIn(topic)]).toEqual([1, ['tea']]);
    });

    test.each([
      ['idempotent', ['tea']],
      ['plain', ['tea', 'tea']],
    ])('one answer is lost: the %s producer leaves %j', async (kind, values) => {
      const topic = await newTopic(kind);
      const fault = await steer('POST /faults', { api: 'Produce', topic, disconnect: true, when: 'after', times: 1 });
      expect(await tell(`send ${topic} tea ${kind}`)).toBe('sent');
      expect([await hitsOf(fault), await valuesIn(topic)]).toEqual([1, values]);
      expect((await steer(`GET /requests?api=Produce&topic=${topic}`)).requests).toHaveLength(2);
    });

    test('errors for one topic leave the others alone', async () => {
      const [closed, shaky] = [await newTopic('closed'), await newTopic('shaky')];
      await steer('POST /faults', { api: 'Produce', topic: closed, error: 'TOPIC_AUTHORIZATION_FAILED' });
      const fault = await steer('POST /faults', {
        api: 'Produce',
        topic: shaky,
        error: 'NOT_ENOUGH_REPLICAS',
        times: 2,
      });
      expect(await tell(`send ${closed} tea plain`)).toBe('failed');
      expect(await tell(`send ${shaky} tea plain`)).toBe('sent');
      expect([await valuesIn(closed), await valuesIn(shaky), await hitsOf(fault)]).toEqual([[], ['tea'], 2]);
    });

    test('the consumer survives being thrown out of its group', async () => {
      const topic = await newTopic('thrown');
      await steer(`POST /topics/${topic}/records`, { records: ['before'] });
      expect([await tell(`join ${topic} ${topic}`), await next()]).toEqual(['assigned', 'record before']);
      await steer(`GET /groups/${topic}?lag=0&timeoutMs=60000`);
      await steer(`POST /groups/${topic}/expire-member`, { clientId: 'app' });
      expect(await next()).toBe('assigned');
      await steer(`GET /groups/${topic}?members=1&timeoutMs=60000`);
      await steer(`POST /topics/${topic}/records`, { records: ['after'] });
      expect([await next(), await tell('leave')]).toEqual(['record after', 'left']);
    });

    test('records expire after seven days', async () => {
      const topic = await newTopic('old');
      expect(await tell(`send ${topic} old plain`)).toBe('sent');
      await steer(`POST /topics/${topic}/apply-retention`, { after: '6d' });
      expect(await valuesIn(topic)).toEqual(['old']);
      await steer(`POST /topics/${topic}/apply-retention`, { after: '8d' });
      expect(await tell(`send ${topic} new plain`)).toBe('sent');
      expect([await tell(`join ${topic} ${topic}`), await next(), await tell('leave')]).toEqual([
        'assigned',
        'record new',
        'left',
      ]);
    });

    test('each test begins with the same seeded state', async () => {
      const topic = `${client}-seeded`;
      await steer('POST /seed', {
        topics: [{ name: topic, records: ['done', 'open'] }],
        groups: [{ id: topic, offsets: { [topic]: 1 } }],
      });
      for (const extra of ['first', 'second']) {
        expect([await tell(`join ${topic} ${topic}`), await next()]).toEqual(['assigned', 'record open']);
        await steer(`POST /topics/${topic}/records`, { records: [extra] });
        expect([await next(), await tell('leave')]).toEqual([`record ${extra}`, 'left']);
        await steer(`GET /groups/${topic}?members=0&timeoutMs=60000`);
        await steer('POST /clear', { reseed: true });
        expect(await valuesIn(topic)).toEqual(['done', 'open']);
      }
    });
  });
}
