import { DOCTOR_CLIENT_ID } from '../../../common/base/client-ids.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { suggestedCommand } from '../../../common/base/text/suggested-command.ts';
import { REJECTION_RETENTION_MS } from '../../../common/protocol/expected-errors.ts';
import { actionsOf } from '../../../common/protocol/fault-actions.ts';
import type { ClientProblem, ClientProblemKind, Quota } from '../../../server/broker/broker-view.ts';
import { type CommandPrefix, commandLine, timesText } from '../../inspect/format.ts';
import { type OptionalSuggestion, suggest } from '../../inspect/suggestion.ts';
import type { RuleContext } from '../context.ts';
import type { FindingDraft, Rule } from '../rule.ts';
import type { Finding } from '../types.ts';
import { aclFor, grantCommand } from './permissions.ts';

const CONTAINER_HINT =
  'In a container or on another machine, that address leads elsewhere. Restart ottla with --containers (start NAME, exec or compose up), and give such clients the address that it prints.';
const LENIENCY_HINT = 'With --like-kafka (likeKafka: true in the library), ottla behaves like Kafka.';

/** The rule for one kind of the client problems that a broker records. */
function clientRule(kind: ClientProblemKind, checkName: string): Rule {
  // The source `inside` is the broker's internal state.
  return { names: [kind], needs: ['inside'], checkName, find: (context) => clientFindings(kind, context) };
}

export const CLIENT_RULES: readonly Rule[] = [
  { names: ['fault'], needs: ['inside'], checkName: 'no fault is active', find: faultFindings },
  clientRule('tls-client', 'clients and listeners agree on TLS'),
  clientRule('old-client', 'no client is too old for Kafka 4'),
  clientRule('missing-login', 'clients authenticate where they must'),
  clientRule('needless-login', 'no client uses SASL on a listener without it'),
  clientRule('wrong-mechanism', 'clients use an enabled SASL mechanism'),
  clientRule('wrong-password', 'no client has a wrong password'),
  clientRule('not-allowed', 'no client lacks a permission'),
  clientRule('other-broker-expected', 'each address leads to the broker that clients expect'),
  clientRule('connection-closed', 'no client loses its connection to a limit of the broker'),
  clientRule('throttled', 'no client is throttled'),
  clientRule('starved', 'no batch is too large for the quota of a consumer'),
  // A leniency is a case in which ottla accepts what Apache Kafka rejects.
  clientRule('relies-on-kindness', 'no client relies on a leniency'),
  { ...clientRule('unreachable-address', 'clients can reach the advertised addresses'), isInconclusive: true },
];

function findingSubject(topic: string | undefined, group: string | undefined, client = ''): Finding['about'] {
  return { ...(topic !== undefined && { topic }), ...(group !== undefined && { group }), ...(client && { client }) };
}

/** All brokers of a cluster report a fault with the same message, so it is shown once. */
function* faultFindings({ brokerView, prefix }: RuleContext): Generator<FindingDraft> {
  for (const fault of brokerView?.faults() ?? []) {
    const { id, description, hits, isActive, topic, group, clientId, node } = fault;
    const [action] = actionsOf(fault);
    if (!isActive && action !== 'silence') continue;
    const remove = ['fault', 'remove', String(id), '--bootstrap-server', prefix.bootstrapServers];
    const command = suggestedCommand(prefix.command, [...remove, ...(prefix.options ?? [])]);
    yield {
      severity: action === undefined ? 'note' : 'warning',
      about: { ...findingSubject(topic, group, clientId), ...(node !== undefined && { node }) },
      sentence: `Fault ${id} ${isActive ? 'is active' : 'is used up, but a client may still wait for its response'}: it ${description}.`,
      evidence: [pluralize(hits, 'hit')],
      ...suggest('To remove the fault', brokerView?.allowsControl() ? command : null),
    };
  }
}

/** False for a problem that has expired, and for the optional requests of the doctor and the web UI, which report it themselves. */
function isReported({ kind, clientId, lastMs, subject }: ClientProblem, nowMs: number): boolean {
  if (clientId === DOCTOR_CLIENT_ID && ['not-allowed', 'missing-login', 'other-broker-expected'].includes(kind))
    return false;
  if (clientId === 'ottla-ui' && subject.denied?.operation.startsWith('DESCRIBE')) return false;
  // A client creates its topic only once, so that note stays. One that does not leave its group repeats that until it is fixed.
  const isPermanent = kind === 'relies-on-kindness' && subject.leniency !== 'disconnected-members';
  // An old client often fails silently, so its user asks much later. One that is stuck in a topic keeps fetching.
  const isOutdated = kind === 'old-client' && subject.topic === undefined;
  return isPermanent || isOutdated || nowMs - lastMs <= REJECTION_RETENTION_MS;
}

function severityOf({ kind, lastMs, subject }: ClientProblem, nowMs: number): Finding['severity'] {
  if (subject.isUncertain || subject.leniency) return 'note';
  // A client that is no longer rejected may have been fixed.
  return kind === 'throttled' || nowMs - lastMs > REJECTION_RETENTION_MS ? 'warning' : 'problem';
}

function* clientFindings(kind: ClientProblemKind, context: RuleContext): Generator<FindingDraft> {
  const problems = (context.brokerView?.clientProblems() ?? []).filter((it) => isReported(it, context.nowMs));
  const grants = new Set<string | null>();
  for (const problem of problems.filter((it) => it.kind === kind)) {
    const { denied, leniency, topic, group } = problem.subject;
    const fix = fixFor(problem, problems, context);
    if (fix === undefined || grants.has(fix.suggestion.command)) continue;
    if (denied !== undefined && fix.suggestion.command !== null) grants.add(fix.suggestion.command);
    const deniedName = (type: string) => (denied?.resourceType === type ? denied.name : undefined);
    const message = `${problem.message.charAt(0).toUpperCase()}${problem.message.slice(1)}.`;
    yield {
      severity: severityOf(problem, context.nowMs),
      about: findingSubject(deniedName('TOPIC') ?? topic, deniedName('GROUP') ?? group, problem.clientId),
      sentence: `${message} ${fix.hint ?? ''}`.trimEnd(),
      evidence: [...(leniency ? [`difference from Apache Kafka: ${leniency}`] : []), timesText(problem, context.nowMs)],
      ...fix.suggestion,
    };
  }
}

/** Undefined when the finding about another problem has the same fix. */
function fixFor(problem: ClientProblem, all: readonly ClientProblem[], { prefix }: RuleContext) {
  const { denied, quota, leniency, isAddressLocal } = problem.subject;
  const fix = (suggestion: OptionalSuggestion, hint?: string) => ({ suggestion, hint });
  if (denied !== undefined) {
    const found = aclFor(problem, denied, all);
    return found && fix(suggest('To grant the permission', grantCommand(found.acl, prefix)), found.hint);
  }
  const start = `${prefix.command} start NAME --containers`;
  if (isAddressLocal) return fix(suggest('To start ottla with an address for containers', start), CONTAINER_HINT);
  return fix(suggest('To raise the quota tenfold', quota && raiseQuota(prefix, quota)), leniency && LENIENCY_HINT);
}

/** `ottla configs set` has no client quotas, so this uses the options of kafka-configs. */
function raiseQuota(prefix: CommandPrefix, { key, entity, limit }: Quota): string {
  const options = Object.entries({ users: entity.user, clients: entity.clientId, ips: entity.ip }).flatMap(
    ([type, name]) =>
      name === undefined
        ? []
        : ['--entity-type', type, ...(name === null ? ['--entity-default'] : ['--entity-name', name])],
  );
  const raised = Number((limit * 10).toPrecision(15));
  return commandLine(prefix, 'configs', '--alter', ...options, '--add-config', `${key}=${raised}`);
}
