/** The table of the doctor's rules. Names, order and requirements come from the rules, and each name must have its description here. */
import { RULES } from '../../src/admin/doctor/rules/index.ts';
import type { ConnectionRule } from '../../src/cli/ottla/doctor/connection-problems.ts';
import { code, table } from './markdown.ts';

type Description = readonly [severities: string, meaning: string];

const [P, W, N] = ['problem', 'warning', 'note'];
const [PW, WN, PWN] = [`${P}, ${W}`, `${W}, ${N}`, `${P}, ${W}, ${N}`];

const DESCRIPTIONS: Readonly<Record<string, Description>> = {
  'no-active-controller': [P, 'The controller quorum has no leader.'],
  'broker-missing': [W, 'A registered broker is offline, or is running but fenced.'],
  'broker-silent': [PW, 'An unfenced broker does not answer. A problem if it leads partitions.'],
  'partition-without-leader': [P, 'Partitions are offline.'],
  'too-few-in-sync': [P, 'The ISR is below `min.insync.replicas`, so writes with `acks=all` are rejected.'],
  'min-insync-above-replicas': [N, '`min.insync.replicas` exceeds the replication factor.'],
  'replica-out-of-sync': [W, 'Partitions are under-replicated.'],
  'disk-full': [PW, 'A log directory is full, or almost full.'],
  'disk-failed': [P, 'A log directory is offline.'],
  'controller-missing': [W, 'A voter is offline, or lags by more than 5 seconds.'],
  'storage-damaged': [PWN, 'A broker has found [damaged or missing files](storage-damage.md).'],
  'records-lost': [
    PW,
    'Records were missing from the disk when a broker started. A warning if another replica has them.',
  ],
  'records-truncated': [W, 'An unclean leader election or a failover dropped acknowledged records.'],
  'writes-lost': [
    WN,
    'The broker rejected records, and no retry wrote them. A note while the producer may still retry.',
  ],
  fault: [WN, 'A [fault rule](faults.md) is active. A note if the rule only counts requests.'],
  'tls-client': [P, 'A client and its listener disagree on TLS, or the handshake fails.'],
  'old-client': [
    PWN,
    'A client [needs what Kafka 4 has removed](clients.md#warnings). A note if ottla serves it anyway.',
  ],
  'missing-login': [P, 'A client does not authenticate on a SASL listener.'],
  'needless-login': [P, 'A client uses SASL on a listener that has no SASL.'],
  'wrong-mechanism': [P, "A client's SASL mechanism is not enabled."],
  'wrong-password': [P, "A client's credentials are rejected."],
  'not-allowed': [P, 'A client lacks an ACL. The finding has the command that creates the ACL.'],
  'other-broker-expected': [P, 'A client reached a different broker than it expected (KIP-1242).'],
  'connection-closed': [
    P,
    'The broker closed a connection for an unknown request, or at a limit such as `socket.request.max.bytes`.',
  ],
  throttled: [W, 'A quota throttles a client.'],
  starved: [P, "A consumer's next batch is larger than its quota ever allows."],
  'relies-on-kindness': [N, 'A client relies on a [leniency](differences.md), and would fail or wait on Apache Kafka.'],
  'unreachable-address': [`${P}, ${N}`, 'A client fetches metadata, and never connects to the advertised address.'],
  'unknown-topic': [PW, 'A client keeps requesting a topic that does not exist.'],
  'fenced-member': [PW, 'Two processes use the same `group.instance.id`.'],
  'client-refused': [PW, 'A client gets an [unexpected error](#rejected-requests).'],
  'topic-missing': [P, 'A group subscribes to a topic that does not exist.'],
  'topic-misspelled': [WN, 'A group consumes an empty topic, while one with nearly the same name has records.'],
  'group-without-leader': [P, 'Partitions of a group are offline.'],
  'different-subscriptions': [PWN, 'Members of a group subscribe to different topics. A note if this causes no lag.'],
  'member-without-topics': [W, 'A subscription is empty, or its pattern matches no topic.'],
  'offset-out-of-range': [PW, 'A committed offset is outside the log. A problem if the group has members.'],
  'streams-topic-mismatch': [P, 'An internal topic of a streams group has the wrong number of partitions.'],
  'streams-not-ready': [WN, 'A streams group gets no tasks. A note during its first seconds.'],
  'dead-letters-dropped': [P, "A share group's dead-letter topic is missing, or does not allow dead letters."],
  'dead-letters-refused': [P, 'A broker could not write to a correctly configured dead-letter topic.'],
  'record-comes-back': [W, 'A share group has delivered a record three times or more.'],
  'group-refused': [P, 'The broker rejects the joins, fetches or commits of a member.'],
  'held-by-transaction': [PWN, 'An open transaction blocks `read_committed` consumers. A problem after a minute.'],
  'offsets-in-transaction': [PWN, "A group's offset commit waits in an open transaction. A problem after a minute."],
  'group-without-members': [W, 'A group has lag and no active members.'],
  'group-reads-with-assign': [N, 'A consumer with `assign()` commits for a group without members.'],
  'member-crashes': [P, 'Members repeatedly exit at the same offset, as with a poison record.'],
  'member-dead': [W, "A member's connections are closed, but its session has not expired."],
  'group-rebalances-often': [
    P,
    'A group rebalances repeatedly, for example because a member exceeds `max.poll.interval.ms`.',
  ],
  'member-does-not-fetch': [PW, 'The consumer of a stalled group has stopped fetching. Shown only with `--json`.'],
  'group-stands-still': [PW, 'A group is stalled at an offset. A problem after five minutes.'],
  'nothing-committed': [PWN, 'A group fetches and has never committed. A note if the group is not stalled.'],
  'lag-grows': [W, 'Records arrive faster than a group consumes them.'],
  'group-unclear': [N, 'The status of a group is unknown.'],
  'group-rebalancing': [N, 'A group is rebalancing.'],
  'group-at-the-end': [N, 'A group is caught up.'],
  'group-working': [N, 'A group has lag, and is making progress.'],
  'records-deleted-unread': [
    WN,
    'Records were deleted before a group consumed or committed them. A note after 15 minutes.',
  ],
  'record-uncommitted': [
    N,
    'A consumer exited before it committed a record, or keeps retrying it. The finding has [the command that skips it](#crashed-consumers).',
  ],
  'records-dropped': [WN, 'A share group dropped records at its delivery limit. A note after 15 minutes.'],
  'records-skipped': [
    WN,
    'A group skipped records by `auto.offset.reset=latest`, a seek or an offset reset. A warning if its topic was recreated.',
  ],
  'shared-client-id': [
    W,
    'One of several consumers with the same `client.id` started at the end, and skipped records.',
  ],
  'topic-recreated': [N, 'A stopped group lost its offsets when a topic was recreated, and the new topic has records.'],
  'records-not-known': [N, 'The broker does not know whether a group consumed some records. Shown only with `--json`.'],
  'more-members-than-partitions': [W, 'Some members are idle, because there are too few partitions.'],
  'advertised-address-unreachable': [P, 'An advertised address does not resolve, or is unreachable from here.'],
  'other-cluster': [P, 'An advertised address belongs to another cluster.'],
  'other-broker': [P, 'An advertised address, or its tunnel, leads to another broker of the cluster.'],
  'no-such-group': [P, 'The group of `--group` does not exist.'],
  'no-such-topic': [P, 'The topic of `--topic` does not exist.'],
  'group-not-examined': [
    P,
    'You lack permission to describe the group of `--group`, or its coordinator does not answer.',
  ],
  'topic-not-examined': [P, 'You lack permission to describe the topic of `--topic`.'],
  'not-examined': [WN, 'Some checks could not run. A warning if a permission is missing.'],
  'clients-not-examined': [WN, 'No broker reported the errors of its clients. A warning if a local broker refused to.'],
  'history-not-examined': [N, 'No broker reported the history of the groups.'],
};

const CONNECTION_RULES: Readonly<Record<ConnectionRule, string>> = {
  'wrong-address': 'The address is not `HOST:PORT`.',
  'unknown-host': 'The host name does not resolve.',
  'nothing-listens': 'Nothing listens at the port.',
  'http-port': 'The port belongs to an HTTP server.',
  'silent-port': 'The port accepts connections and never responds, as with a frozen process.',
  'no-answer': 'The port does not respond like a broker, or a broker has stopped responding.',
  'tls-port': 'The listener requires TLS.',
  'needless-tls': 'The listener does not use TLS.',
  'tls-failed': 'The TLS handshake fails.',
  'certificate-expired': "The broker's certificate has expired, or is not valid yet.",
  'certificate-untrusted': "The broker's certificate is not signed by a trusted CA.",
  'certificate-of-other-host': "The broker's certificate is for other host names.",
  'client-certificate': 'The listener requires a trusted client certificate.',
  'missing-login': 'The listener requires SASL.',
  'needless-login': 'The listener does not use SASL.',
  'wrong-mechanism': 'The SASL mechanism is not enabled.',
  'wrong-password': 'The credentials are rejected.',
};

/** Throws for a rule without a description, and for a description without a rule. */
function ruleTable(): string {
  const names = [...new Set(RULES.flatMap((rule) => rule.names))];
  const unmatched = [...names, ...Object.keys(DESCRIPTIONS)].filter((it) => !names.includes(it) || !DESCRIPTIONS[it]);
  if (unmatched.length > 0)
    throw new Error(`scripts/reference/doctor.ts and the rules differ in: ${unmatched.join(', ')}`);
  const rows = names.map((name) => {
    const needs = RULES.flatMap((rule) => (rule.names.includes(name) ? rule.needs : []));
    const needsOttla = needs.includes('inside') || needs.includes('history');
    return [code(name), ...(DESCRIPTIONS[name] ?? []), needsOttla ? 'ottla' : 'any'];
  });
  return table(['rule', 'severity', 'meaning', 'broker'], rows);
}

export const DOCTOR_REGIONS = {
  'doctor-rules': ruleTable,
  'doctor-connection-rules': () =>
    table(
      ['rule', 'meaning'],
      Object.entries(CONNECTION_RULES).map(([name, meaning]) => [code(name), meaning]),
    ),
};
