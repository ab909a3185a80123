/**
 * Goal: generated properties files mean the same to ottla and to java.util.Properties, Java reads back what ottla writes, and
 * the JSON and CSV files of the tools mean the same as to Kafka's own parsers. OTTLA_FILES_SEED chooses other files.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { javaToString } from '../../../../src/cli/java/errors.ts';
import { readOffsetFile } from '../../../../src/cli/kafka/delete-records/deletions.ts';
import { csvLine, parsePlan } from '../../../../src/cli/kafka/group-tools/csv.ts';
import { readPlan, readTopics } from '../../../../src/cli/kafka/reassign-partitions/plan-file.ts';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { decodeProperties, parseProperties, propertiesText } from '../../../../src/common/configs/properties.ts';
import { runJava } from '../../../support/java.ts';
import { createTempDir, isMissing, removeTempDir } from '../../../support/processes.ts';
import { seedOf } from '../../../support/seeds.ts';
import { TestIo } from '../../../support/tool-io.ts';

type Outcome = { readonly value: unknown } | { readonly error: string };

const random = seededRandom(seedOf(1, 'OTTLA_FILES_SEED'));
const below = (count: number): number => random.bytes(4).readUInt32BE() % count;
const pick = <T>(items: readonly T[]): T => items[below(items.length)] as T;
const textOf = (pieces: readonly string[], most: number): string =>
  Array.from({ length: below(most + 1) }, () => pick(pieces)).join('');
const many = <T>(count: number, make: () => T): T[] => Array.from({ length: count }, make);

const SYNTAX = [
  ...'abu=: \t\f#!\\\\\n\n\r',
  '\r\n',
  '\\\n',
  '\\\r\n',
  '\\n',
  '\\u00e4',
  '\\uD83E',
  '\\u12',
  '\xe4',
  '\xff ',
];
const FILES = many(5000, () => Buffer.from(textOf(SYNTAX, 24), 'latin1'));
const UTF8_FILES = many(300, () =>
  Buffer.from(`${pick(['', '\ufeff']) + pick(['', '# é\n', '\n'])}a=${textOf(['x', 'ä', '🦦'], 2)}\n`),
);
const WRITTEN = many(1000, () =>
  Object.fromEntries(
    many(3, () => [`${pick([...'k#! '])}${textOf([...SYNTAX, '🦦'], 3)}`, textOf([...SYNTAX, '🦦', '\0'], 6)]),
  ),
);

const NUMBERS = [
  '0',
  '7',
  '7',
  '7',
  '7',
  '7',
  '-1',
  '-0',
  '1.0',
  '1.50',
  '1e2',
  '2147483648',
  '9223372036854775808',
  '"1"',
  'null',
  '[]',
];
const document = (): string => {
  const entry = `{"topic":${pick(['"t"', '"t"', '"t"', '"t}\\""', '1.0'])},"partition":${pick(NUMBERS)},"offset":${pick(NUMBERS)},"replicas":[${pick(NUMBERS)}]}`;
  const version = pick(['', '', '"version":1,', `"version":${pick(NUMBERS)},`]);
  return `${pick(['', '\r\n '])}{${version}"topics":[${entry}],"partitions":[${entry}]}${pick(['', '\n', '}', ' x', '{}'])}`;
};
const DOCUMENTS = many(400, document);
const ROWS = many(
  600,
  () =>
    `${pick(['g', '"g"', '"a,""b"', '"g" ', '"g"x', ' g', 'g"'])},t,${pick(['0', ' 1', '"2"', '', '+3', 'x', '2147483648'])},${pick(['4', '04 ', 'null', '1.0', '-1', ''])}${pick(['', '', ',', ', ', ',,', ',x'])}`,
);
const GROUPS = many(300, () => `g${textOf([...'a ,";=é\'\\#'], 30)}`);

const INPUTS = {
  files: FILES.map((bytes) => ['properties', bytes] as const),
  utf8: UTF8_FILES.map((bytes) => ['properties', bytes] as const),
  written: WRITTEN.map((entries) => ['properties', propertiesText(entries)] as const),
  deletions: DOCUMENTS.map((text) => ['deletions', text] as const),
  plan: DOCUMENTS.map((text) => ['plan', text] as const),
  topics: DOCUMENTS.map((text) => ['topics', text] as const),
  rows: ROWS.map((text) => ['csv', text] as const),
  exported: GROUPS.map((group) => ['csv', csvLine({ group, topic: 't', partition: 1, offset: 2 }, true)] as const),
};

function outcomeOf(read: () => unknown): Outcome {
  try {
    return { value: read() };
  } catch (error) {
    return { error: javaToString(error) };
  }
}

describe.skipIf(isMissing('java'))('compared with Java', () => {
  const cwd = createTempDir();
  const java = new Map<string, Outcome[]>();
  afterAll(() => removeTempDir(cwd));
  beforeAll(async () => {
    const lines = Object.values(INPUTS).flatMap((inputs) =>
      inputs.map(([kind, content]) => `${kind} ${Buffer.from(content as Buffer).toString('base64')}\n`),
    );
    writeFileSync(join(cwd, 'inputs'), lines.join(''));
    const answers = await runJava(join(import.meta.dirname, 'files/ReadFiles.java'), join(cwd, 'inputs'));
    expect(answers).toHaveLength(lines.length);
    for (const [name, { length }] of Object.entries(INPUTS))
      java.set(
        name,
        answers.splice(0, length).map((line) => JSON.parse(line)),
      );
  });

  test('properties files in ISO 8859-1 are read alike', () => {
    // Only lines without a meaning have an empty name. Java also makes one of a lone backslash in the last line.
    const plain = (outcome: Outcome | undefined) =>
      outcome && 'value' in outcome ? { ...(outcome.value as object), '': '' } : 'rejected';
    FILES.forEach((bytes, i) => {
      const ours = outcomeOf(() =>
        Object.fromEntries(decodeProperties(bytes, 'f', { warn: (text) => expect.unreachable(text) })),
      );
      expect(plain(ours), JSON.stringify(bytes.toString('latin1'))).toEqual(plain(java.get('files')?.[i]));
    });
  });

  test('a file in UTF-8 gets a warning exactly when Java reads another value', () => {
    UTF8_FILES.forEach((bytes, i) => {
      const warnings: string[] = [];
      const ours = decodeProperties(bytes, 'f', { warn: (text) => warnings.push(text) }).get('a');
      const theirs = java.get('utf8')?.[i] as { value: Record<string, string> };
      expect(warnings, bytes.toString()).toHaveLength(theirs.value['a'] === ours ? 0 : 1);
    });
  });

  test('the files that ottla writes are read alike', () => {
    expect(java.get('written')).toEqual(WRITTEN.map((value) => ({ value })));
    expect(WRITTEN.map((entries) => Object.fromEntries(parseProperties(propertiesText(entries))))).toEqual(WRITTEN);
    expect(java.get('exported')).toEqual(GROUPS.map((group) => ({ value: [group, 't', 1, 2] })));
  });

  const io = Object.assign(new TestIo(), { cwd });
  test.each([
    [
      'deletions',
      () => Object.fromEntries(readOffsetFile('f', io).map((at) => [`${at.topic}-${at.partition}`, [at.beforeOffset]])),
    ],
    ['plan', () => readPlan('f', io).map((at) => ({ [`${at.topic}-${at.partition}`]: at.replicas }))],
    ['topics', () => readTopics('f', io)],
  ] as const)('JSON files of %s are read alike', (name, read) => {
    DOCUMENTS.forEach((text, i) => {
      writeFileSync(join(cwd, 'f'), text);
      expect(outcomeOf(read), text).toEqual(java.get(name)?.[i]);
    });
  });

  test('rows of CSV are read alike', () => {
    ROWS.forEach((text, i) => {
      const ours = outcomeOf(() =>
        parsePlan(text, []).flatMap(({ group, topic, partition, offset }) => [group, topic, partition, offset]),
      );
      const theirs = java.get('rows')?.[i];
      // A row with several mistakes may be rejected for any of them.
      expect('error' in ours ? 'rejected' : ours, text).toEqual(theirs && 'error' in theirs ? 'rejected' : theirs);
    });
  });
});
