/** The seeds and states of the test API. */
import { readdirSync, readFileSync } from 'node:fs';
import { expect } from 'vitest';
import type { Machine } from '../harness.ts';
import { dataKind } from './kind.ts';

const SEEDED_TOPICS = ['first', 'second', 'third'];

const restore = (machine: Machine, state: string) =>
  machine.http(`POST /ottla/v1/states/${state}/restore`, { body: {} });

export const SEED_KINDS = [
  dataKind({
    name: 'seed',
    title: 'a seed with a context, and with partitions that have no directory yet, is kept and can be repeated',
    since: '0.3.0',
    async write(machine) {
      const seed = {
        schemas: [{ subject: ':.shop:a', schema: '"string"' }],
        topics: [
          { name: 'wide', partitions: 1100, records: [{ value: 'first', partition: 1099 }] },
          { name: 'filed', recordsFile: 'a.jsonl' },
        ],
      };
      machine.write('a.jsonl', '{"value":"line"}');
      machine.write('seed.json', JSON.stringify(seed));
      const broker = await machine.serve('--seed seed.json');
      expect(readdirSync(machine.expand('$DATA')).length).toBeLessThan(1100);
      await broker.stop();
    },
    async check(machine) {
      await machine.serve('--seed seed.json --allow-control');
      const path = '/ottla/v1/topics/wide/records';
      await machine.http(`POST ${path}`, { body: { records: [{ value: 'new', partition: 1098 }] } });
      expect(await machine.http(`GET ${path}`)).toMatchObject({ records: [{ value: 'first' }, { value: 'new' }] });
      await machine.http('POST /ottla/v1/clear', { body: { reseed: true } });
      expect(await machine.http(`GET ${path}`)).toMatchObject({ records: [{ value: 'first', offset: 1 }] });
      expect(await machine.http('GET /ottla/v1/topics/filed/records')).toMatchObject({
        records: [{ value: 'line', offset: 1 }],
      });
      expect(await machine.http('GET /contexts/.shop/subjects/a/versions')).toEqual([1]);
    },
  }),

  dataKind({
    name: 'state',
    title: 'a remembered state is restored, and successive seeds are repeated',
    since: '0.4.0',
    async write(machine) {
      const broker = await machine.serve('--allow-control');
      const seed = (name: string) => {
        const text = `topics: [{ name: ${name}, configs: { retention.ms: -1 }, recordsFile: a.jsonl }]`;
        return machine.http('POST /ottla/v1/seed', {
          body: { source: { text, files: { 'a.jsonl': '{"value":"a"}' } } },
        });
      };
      const remember = async () => (await machine.http<{ state: string }>('POST /ottla/v1/states', { body: {} })).state;
      const empty = await remember();
      machine.write('held.jsonl', '{"value":"held"}');
      const held = {
        schemas: [{ subject: 'held-key', schema: '"string"' }],
        topics: [{ name: 'held', partitions: 2, recordsFile: 'held.jsonl' }],
        groups: [{ id: 'audit', offsets: { held: 'latest' } }],
      };
      machine.write('held.json', JSON.stringify(held));
      await machine.run('ottla seed held.json $AT');
      await machine.http('POST /ottla/v1/faults', { body: { api: 'EndTxn', transactionalId: 'pay', error: '16' } });
      const state = await remember();
      // Afterwards only the state needs the copies of its seed, and the registry has retired the schema.
      await restore(machine, empty);
      for (const name of SEEDED_TOPICS) await seed(name);
      expect(readFileSync(machine.expand('$DATA/ottla-seeds.json'), 'utf8')).toContain('\n{"like":');
      await broker.stop();
      machine.write('held.jsonl', '{"value":"changed"}');
      return { state };
    },
    async check(machine, { state }) {
      await machine.serve('--allow-control');
      await machine.http('POST /ottla/v1/clear', { body: { reseed: true } });
      for (const name of SEEDED_TOPICS)
        expect(await machine.http(`GET /ottla/v1/topics/${name}/records`)).toMatchObject({
          records: [{ value: 'a', offset: 1 }],
        });
      expect(await machine.http('GET /schemas/ids/1')).toMatchObject({ schema: '"string"' });
      expect(await restore(machine, state)).toEqual({ notes: [] });
      expect(await machine.http('GET /ottla/v1/topics')).toEqual({ topics: ['held'] });
      expect(await machine.http('GET /ottla/v1/topics/held/records')).toMatchObject({ records: [{ value: 'held' }] });
      expect(await machine.http('GET /subjects/held-key/versions/latest')).toMatchObject({ id: 1 });
      expect(await machine.http('GET /ottla/v1/faults')).toMatchObject({ faults: [{ transactionalId: 'pay' }] });
      await machine.http('GET /ottla/v1/groups/audit?lag=0&timeoutMs=60000');
    },
  }),
];
