/** Goal: every config is documented, and it is either read by the broker or has a reason why not. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { BROKER_TABLE, CLIENT_METRICS_TABLE, GROUP_TABLE } from '../../src/common/configs/config-tables.ts';
import { documentationOf } from '../../src/common/configs/documentation/documentation.ts';
import { reasonForNoEffect } from '../../src/common/configs/documentation/without-effect.ts';
import { TOPIC_CONFIGS, TOPIC_TABLE } from '../../src/common/configs/topic-configs.ts';
import { repository } from '../support/processes.ts';

/** The code of a running node. The tables of configs and the checks of their values do not count as a use. */
const DIRECTORIES = [
  'server/broker',
  'server/log',
  'server/raft',
  'server/metadata/controller',
  'server/group-coordinator',
  'server/share',
  'server/transaction-coordinator',
  'common/security',
  'common/network',
];
const sources = DIRECTORIES.map((directory) => join(repository, 'src', directory)).flatMap((directory) =>
  readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.ts'))
    .map((path) => readFileSync(join(directory, path), 'utf8').replaceAll(/^\s*(?:\/\/|\/?\*).*$/gm, '')),
);

/** The names in a file's strings. A gap in a template is filled with the file's other strings, or with a kind of group. */
function namesIn(source: string): string[] {
  const strings = [...source.matchAll(/'([a-z][a-z.\d]+)'/g)].map(([, text = '']) => text);
  const fillings = [...new Set([...strings, 'consumer', 'share', 'streams'])];
  const fill = (text: string): string[] =>
    text.includes('$') ? fillings.flatMap((filling) => fill(text.replace(/\$\{[\w.]+\}/, filling))) : [text];
  const templates = [...source.matchAll(/`((?:[a-z.]*\$\{[\w.]+\}){1,2}[a-z.]*)`/g)];
  return [...strings, ...templates.flatMap(([, text = '']) => fill(text))];
}

const names = new Set(sources.flatMap(namesIn));

function isReadForTopics(name: string): boolean {
  const field = name.replaceAll(/\.(\w)/g, (_, letter: string) => letter.toUpperCase());
  const use = new RegExp(`onfig\\.${field}\\b|\\b${field}\\b[^\\n]*\\} = [\\w.#]*config`);
  return names.has(name) || sources.some((source) => use.test(source));
}

function isReadForBrokers(name: string): boolean {
  const { synonyms = [] } = BROKER_TABLE.get(name) ?? {};
  const ofTopics = TOPIC_CONFIGS.find(({ brokerConfigName = '' }) => synonyms.includes(brokerConfigName));
  return names.has(name) || (ofTopics !== undefined && isReadForTopics(ofTopics.name));
}

const KINDS = [
  { kind: 'broker', table: BROKER_TABLE, isRead: isReadForBrokers },
  { kind: 'topic', table: TOPIC_TABLE, isRead: isReadForTopics },
  { kind: 'group', table: GROUP_TABLE, isRead: (name: string) => names.has(name) },
  { kind: 'clientMetrics', table: CLIENT_METRICS_TABLE, isRead: (name: string) => names.has(name) },
] as const;

test.each(KINDS)('each $kind config is read or has a reason, not both', ({ table, isRead }) => {
  const wrong = [...table.keys()].filter((name) => isRead(name) === (reasonForNoEffect(name) !== undefined));
  // The level of LZ4 reaches the codec, which ignores it.
  expect(wrong.filter((name) => name !== 'compression.lz4.level')).toEqual([]);
});

test.each(KINDS)('each $kind config has documentation', ({ kind, table }) => {
  expect([...table.keys()].filter((name) => documentationOf(kind, name)?.endsWith('.') !== true)).toEqual([]);
});
