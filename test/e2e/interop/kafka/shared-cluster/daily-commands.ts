/** The tests of the commands for topics, records and groups. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startBroker } from '../../../../../src/index.ts';
import { type SharedCluster, SOON } from './harness.ts';

export function testDailyCommands(shared: () => SharedCluster): void {
  test("topics creates, alters, empties and deletes, as Apache's tools confirm", async () => {
    const kafka = shared();
    const described = () => kafka.apache('topics', '--describe');
    await kafka.ottla('topics create orders -p 2 -c retention.ms=1d');
    await expect.poll(described, SOON).toMatch(/Topic: orders\t.*PartitionCount: 2\t.*retention.ms=86400000/);
    expect(await kafka.failure('topics create orders')).toContain('exists');
    await kafka.ottla('topics create orders --if-not-exists');

    await kafka.ottla('topics alter orders -p 3 -c retention.ms=2d');
    await expect.poll(described, SOON).toMatch(/Topic: orders\t.*PartitionCount: 3\t.*retention.ms=172800000/);
    await kafka.ottla('produce orders -p 2', 'a\nb\nc\n');
    await expect
      .poll(() => kafka.json('topics orders'), SOON)
      .toMatchObject([{ topic: 'orders', partitions: 3, records: 3, retentionMs: 172_800_000 }]);
    expect(await kafka.json('topics describe orders')).toMatchObject([
      { configs: { 'retention.ms': '172800000' }, partitions: [{ leader: 1 }, { leader: 1 }, { endOffset: 3 }] },
    ]);

    expect(await kafka.json('topics empty orders')).toEqual([{ topic: 'orders', deleted: 3, outcome: 'done' }]);
    await kafka.ottla('produce orders -p 2', 'd\n');
    expect(await kafka.readWithApache('orders', 2, 1)).toBe('d\n');

    await kafka.ottla('topics delete orders');
    await expect.poll(() => kafka.apache('topics', '--list'), SOON).not.toMatch(/^orders/m);
  });

  test("produce writes keys and headers that Apache's consumer reads, and consume selects records", async () => {
    const kafka = shared();
    await kafka.createTopic('events');
    await kafka.ottla('produce events -k anna -H source=web', 'one\ntwo\nthree\n');
    const format = ['print.key=true', 'print.headers=true'].map((property) => `--property ${property}`);
    expect(await kafka.readWithApache('events', 0, 1, ...format)).toContain('source:web\tanna\tone\n');
    expect(await kafka.ottla('consume events -n 3')).toBe('one\ntwo\nthree\n');
    expect(await kafka.ottla('consume events --tail 1 -n 1')).toBe('three\n');
    expect(await kafka.ottla('consume events --since 1h -n 1')).toBe('one\n');
  });

  test("produce -z writes batches that Apache's tools decompress", async () => {
    const kafka = shared();
    const codecs = ['gzip', 'snappy', 'lz4', 'zstd'];
    const lines = codecs.map((codec) => `${codec.repeat(200)}\n`);
    await kafka.createTopic('compressed');
    for (const [at, codec] of codecs.entries()) await kafka.ottla(`produce compressed -z ${codec}`, lines[at]);
    const segment = join(kafka.directory, 'data/compressed-0/00000000000000000000.log');
    const dump = await kafka.apache('dump-log', `--files ${segment}`);
    expect(dump.toLowerCase().match(/(?<=compresscodec: )\w+/g)).toEqual(codecs);
    expect(await kafka.readWithApache('compressed', 0, codecs.length)).toBe(lines.join(''));
  });

  test('schemas manages a registry beside the cluster, whose schema produce and consume use', async () => {
    const kafka = shared();
    const registry = await startBroker({ schemaRegistry: true });
    onTestFinished(() => registry.close());
    const ottla = (line: string, input?: string) => kafka.ottla(`${line} --schema-registry ${registry.url}`, input);
    for (const type of ['string', 'int']) {
      const schema = { type: 'record', name: 'Payment', fields: [{ name: 'payer', type }] };
      writeFileSync(join(kafka.directory, `${type}.avsc`), JSON.stringify(schema));
    }
    await kafka.createTopic('payments');
    await ottla('schemas create payments-value string.avsc');
    expect(await ottla('schemas list')).toContain('payments-value');
    expect(await ottla('schemas get payments-value')).toContain('payer');
    await kafka.failure(`schemas check payments-value int.avsc --schema-registry ${registry.url}`);

    await ottla('produce payments --schema payments-value', '{"payer":"anna"}\n');
    expect(await kafka.readWithApache('payments', 0, 1)).toBe('\0\0\0\0\x01\x08anna\n');
    expect(JSON.parse(await ottla('consume payments -n 1'))).toEqual({ payer: 'anna' });
    await ottla('schemas delete payments-value');
    expect(JSON.parse(await ottla('schemas list --json'))).toEqual([]);
  });

  test("groups shows, resets and deletes the offsets that consume commits, as Apache's tools confirm", async () => {
    const kafka = shared();
    const described = () => kafka.apache('consumer-groups', '--describe --group billing');
    await kafka.createTopic('invoices');
    await kafka.ottla('produce invoices', 'a\nb\nc\n');
    expect(await kafka.ottla('consume invoices -g billing -n 2')).toBe('a\nb\n');
    expect(await described()).toMatch(/billing +invoices +0 +2 +3 +1 /);
    expect(await kafka.json('groups')).toContainEqual(expect.objectContaining({ group: 'billing', lag: 1 }));
    expect(await kafka.json('topics invoices')).toMatchObject([{ readBy: [{ group: 'billing', lag: 1 }] }]);
    expect(await kafka.json('doctor --group billing')).toMatchObject({
      verdicts: [{ group: 'billing', kind: 'stopped', lag: 1 }],
    });

    await kafka.ottla('groups reset billing --to start -y');
    expect(await described()).toMatch(/billing +invoices +0 +0 +3 +3 /);
    await kafka.apache('consumer-groups', '--reset-offsets --group billing --topic invoices --to-offset 1 --execute');
    expect(await kafka.json('groups describe billing')).toMatchObject([
      { lag: 2, members: [], partitions: [{ topic: 'invoices', committed: 1, endOffset: 3 }] },
    ]);

    await kafka.ottla('groups delete billing');
    expect(await kafka.apache('consumer-groups', '--list')).not.toContain('billing');
  });

  test('doctor finds no problem, and a read-only profile changes nothing', async () => {
    const kafka = shared();
    const noProblem = expect.not.arrayContaining([expect.objectContaining({ severity: 'problem' })]);
    expect(await kafka.json('doctor')).toMatchObject({ findings: noProblem });
    await kafka.ottla(
      `profile add viewer -b ${kafka.listeners.secured.advertised} --command-config admin.properties --read-only`,
    );
    expect(await kafka.json('profile list')).toMatchObject({
      current: 'admin',
      profiles: expect.arrayContaining([expect.objectContaining({ name: 'viewer', readOnly: true })]),
    });
    await kafka.ottla('topics --profile viewer');
    expect(await kafka.failure('topics create forbidden --profile viewer')).toContain('read-only');
    expect(await kafka.apache('topics', '--list')).not.toContain('forbidden');
  });
}
