/** Goal: the README's first steps work in one terminal, and its picture is their output. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { expect, test } from 'vitest';
import { HAS_PTY, repository } from '../../../support/processes.ts';
import { playFirstSteps } from '../../readme/first-steps.ts';
import { PICTURE, rowsOf, shownLines } from '../../readme/picture.ts';

/** Kafka chooses the topic id, the first leader and the producer's partition at random. */
const comparable = (row: string): string =>
  row
    .replaceAll(/<.*?>|(?<=TopicId: )\S+|(?<=went to partition )\d/g, '')
    .replaceAll(/(?<=(?:Leader|Replicas|Isr): [\d,]*)\d/g, 'N');

test.skipIf(!HAS_PTY)(
  "the README's steps work: a broker, a topic, both console tools and a cluster",
  { timeout: 300_000 },
  async () => {
    const outputs = await playFirstSteps();
    const outputOf = (start: string): string =>
      stripVTControlCharacters([...outputs].find(([line]) => line.startsWith(start))?.[1] ?? '');
    expect(outputOf('ottla start')).toContain('ottla: broker 1 ready on 127.0.0.1:9092');
    expect(outputOf('kafka-console-consumer')).toMatch(/1\n2\n3\n/);
    expect(outputOf('ottla groups')).toMatch(/workers +classic +0 +0 +payments/);
    const leaders = outputOf('kafka-topics --bootstrap-server localhost:9092 --describe').match(
      /Leader: \d(?= +Replicas: \d,\d,\d)/g,
    );
    expect(leaders?.sort()).toEqual(['Leader: 1', 'Leader: 2', 'Leader: 3']);
    expect(outputOf('ottla start --brokers')).toContain(
      'cluster ready on localhost:9092,localhost:9093,localhost:9094',
    );
    // On a busy machine, the commands also say what they are waiting for, and then take that line back.
    const lasting = shownLines(outputs).map((line) => line.split('\x1b[K').at(-1) ?? '');
    const printed = lasting.flatMap((line) => rowsOf(stripVTControlCharacters(line))).map((row) => comparable(row));
    const drawn = readFileSync(join(repository, PICTURE), 'utf8').match(/<text .*/g) ?? [];
    const outdated = drawn.map(comparable).filter((row) => !printed.includes(row));
    expect([drawn.length > 10, outdated], 'run "npm run picture"').toEqual([true, []]);
  },
);
