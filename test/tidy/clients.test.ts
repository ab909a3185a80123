/** Goal: the manual's table of clients has exactly the versions that the tests run, with their results on Kafka 4. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { CLIENTS, nameOf } from '../e2e/interop/clients/old-clients/matrix.ts';
import { repository } from '../support/processes.ts';

const read = (path: string): string => readFileSync(join(repository, path), 'utf8');

/** The current clients, and where their versions are pinned. */
const PINS = [
  ['Java kafka-clients', 'test/support/java.ts', /ottla-kafka-([\d.]+)/],
  ['kafkajs', 'node_modules/kafkajs/package.json', /"version": "(.+)"/],
  ['confluent-kafka', '.ci/requirements.txt', /^confluent-kafka==(.+)/m],
  ['aiokafka', '.ci/requirements.txt', /^aiokafka==(.+)/m],
  ['franz-go', 'test/e2e/interop/clients/franz-go/go.mod', /franz-go v(.+)/],
] as const;

test('docs/reference/clients.md lists the tested clients', () => {
  const [table = ''] = /^\| library .*?\n\n/ms.exec(read('docs/reference/clients.md')) ?? [];
  const rows = table.trim().split('\n').slice(2);
  const documented = rows.flatMap((row) => {
    const [, library = '', versions = '', setting = '', kafka4] = row.split('|').map((cell) => cell.trim());
    return versions.split(', ').map((version) => [nameOf({ library, version, setting }), kafka4 === 'works']);
  });
  const tested = [
    ...CLIENTS.map((client) => [nameOf(client), client.kafka4 === undefined]),
    ...PINS.map(([library, path, pattern]) => [`${library} ${pattern.exec(read(path))?.[1]}`, true]),
  ];
  expect(documented.sort()).toEqual(tested.sort());
});
