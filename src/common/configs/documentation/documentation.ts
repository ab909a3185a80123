/** The documentation of configs for DescribeConfigs. Parsed lazily, to keep startup fast. */

import { BROKER_TABLE, GROUP_TABLE, withoutListenerPrefix } from '../config-tables.ts';
import { TOPIC_CONFIGS } from '../topic-configs.ts';
import { COORDINATOR_TEXTS } from './coordinator-texts.ts';
import { NODE_TEXTS } from './node-texts.ts';
import { SECURITY_TEXTS } from './security-texts.ts';
import { TOPIC_TEXTS } from './topic-texts.ts';
import { reasonForNoEffect } from './without-effect.ts';

export type ConfigKind = 'topic' | 'broker' | 'group' | 'clientMetrics';
type Texts = ReadonlyMap<string, string>;

/** The configs of groups that have no default in a broker config. */
const GROUP_TEXTS = `
errors.deadletterqueue.topic.name The dead-letter topic of a share group. Empty: there is none.
errors.deadletterqueue.copy.record.enable true: a dead letter has the record's key and value, not only its partition and offset.
share.auto.offset.reset The start offset in a partition that is new to the group: earliest, latest or by_duration:PT1H.
share.isolation.level read_committed: the group gets no records of open or aborted transactions.
share.renew.acknowledge.enable true: a consumer may extend its lock on a record.
streams.assignor.name The assignor that gives the group's tasks to its members.
`;

const CLIENT_METRICS_TEXTS = `
interval.ms The time between two pushes of a client's metrics.
match The clients that send metrics, as patterns like client_id=shop.*. All patterns must match.
metrics The name prefixes of the requested metrics. * means all.
`;

let loaded: Readonly<Record<ConfigKind, Texts>> | undefined;

/** The documentation of a config; null when the config is unknown. */
export function documentationOf(kind: ConfigKind, name: string): string | null {
  loaded ??= load();
  return loaded[kind].get(withoutListenerPrefix(name) ?? name) ?? null;
}

/** Parses lines of the form `NAME DESCRIPTION`. */
function parse(lines: string): Map<string, string> {
  return new Map([...lines.matchAll(/^(\S+) (.+)$/gm)].map(([, name = '', text = '']) => [name, text]));
}

function load(): Record<ConfigKind, Texts> {
  const broker = parse(NODE_TEXTS + COORDINATOR_TEXTS + SECURITY_TEXTS);
  for (const { name, brokerConfigName } of TOPIC_CONFIGS) {
    if (brokerConfigName !== undefined)
      broker.set(brokerConfigName, `The default of ${name} for topics. ${TOPIC_TEXTS[name]}`);
  }
  const group = parse(GROUP_TEXTS);
  for (const { name, brokerConfigName = '' } of GROUP_TABLE.values()) {
    const text = broker.get(brokerConfigName);
    if (text !== undefined && !group.has(name)) group.set(name, text);
    for (const [bound, word] of Object.entries({ min: 'lowest', max: 'highest' })) {
      const limit = `group.${name.replace('.', `.${bound}.`)}`;
      if (BROKER_TABLE.has(limit)) broker.set(limit, `The ${word} ${name} that a group may have.`);
    }
  }
  return {
    broker: withNoEffectNotes(broker),
    group: withNoEffectNotes(group),
    topic: withNoEffectNotes(new Map(Object.entries(TOPIC_TEXTS))),
    clientMetrics: parse(CLIENT_METRICS_TEXTS),
  };
}

function withNoEffectNotes(texts: Map<string, string>): Texts {
  for (const [name, text] of texts) {
    const reason = reasonForNoEffect(name);
    if (reason !== undefined) texts.set(name, `${text} It has no effect in ottla: ${reason}.`);
  }
  return texts;
}
