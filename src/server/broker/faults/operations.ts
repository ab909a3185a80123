/** The broker operations that add, list and remove fault injection rules, and query recorded requests. */
import { sleep } from '../../../common/base/clock.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { canonicalErrorName, checkApiName } from '../../../common/protocol/known-names.ts';
import type { PickNodeContext } from '../config/node-context.ts';
import { ALL_HANDLERS } from '../handlers/all-handlers.ts';
import type { FaultInjector } from './fault-injector.ts';
import type { InstalledRule } from './rule.ts';
import type { RuleJournalEntry } from './rule-registry.ts';
import type { FaultOperations, FaultRule } from './types.ts';

const MAX_RULES = 1000;
const POLL_INTERVAL_MS = 4;

type Context = PickNodeContext<'nodeId' | 'clock' | 'image'>;

/** Throws KafkaError INVALID_REQUEST when the node in a rule or filter is not a broker. */
function checkNode({ image }: Context, node: number | undefined): void {
  if (node === undefined || image.brokers.has(node)) return;
  const ids = [...image.brokers.keys()].sort((a, b) => a - b).join(', ');
  throw new KafkaError('INVALID_REQUEST', `there is no broker ${node}; the brokers are ${ids}`);
}

/** Throws KafkaError INVALID_REQUEST for a rule that would have to work on brokers with which this one shares no rules. */
function checkRuleScope({ nodeId, image }: Context, { isShared }: FaultInjector, { node }: FaultRule): void {
  if (isShared || node === nodeId || image.brokers.size <= 1) return;
  const hint = `give the rule the node ${nodeId}, and send rules for other brokers to those`;
  throw new KafkaError('INVALID_REQUEST', `manually configured brokers do not share fault rules; ${hint}`);
}

export function faultOperations(context: Context, faults: FaultInjector): FaultOperations {
  const { nodeId, clock, image } = context;
  const { registry } = faults;
  const rules = (): InstalledRule[] => {
    if (faults.isClosed) throw new KafkaError('BROKER_NOT_AVAILABLE', 'the broker is closed');
    registry.catchUp();
    return [...registry.rules.values()];
  };
  const ruleOf = (id: number): InstalledRule => {
    const rule = rules().find((candidate) => candidate.id === id);
    if (rule !== undefined) return rule;
    throw new KafkaError('RESOURCE_NOT_FOUND', `there is no fault ${id}; it may have been removed`);
  };
  const add = (entry: RuleJournalEntry): InstalledRule => {
    const rule = registry.write({ ...entry, by: nodeId });
    if (rule === undefined) throw new KafkaError('KAFKA_STORAGE_ERROR', 'the fault could not be stored');
    return rule;
  };
  const remove = (removed: readonly InstalledRule[]) => {
    if (removed.length > 0) registry.write({ remove: removed.map(({ id }) => id) });
    return removed.map(({ state }) => state);
  };
  return {
    addFault(rule) {
      checkNode(context, rule.node);
      checkRuleScope(context, faults, rule);
      if (rules().length < MAX_RULES) return add({ add: rule }).state;
      throw new KafkaError('INVALID_REQUEST', `there are ${MAX_RULES} faults already; remove some`);
    },
    failRequests({ api, errorName, times }) {
      const apis = ALL_HANDLERS.flatMap(({ name, listeners }) => (listeners.includes('broker') ? name : []));
      checkApiName(api, apis);
      const error = canonicalErrorName(errorName);
      if (!(times >= 1)) throw new KafkaError('INVALID_REQUEST', `times must be 1 or more, received ${times}`);
      remove([registry.failCallRule(api) ?? []].flat());
      const limit = times < Number.MAX_SAFE_INTEGER && { times: Math.ceil(times) };
      add({ add: { api, error, ...limit }, isOfFail: true });
    },
    removeFaults: ({ id }) => remove(id === undefined ? rules() : [ruleOf(id)]),
    faults: () => rules().map(({ state }) => state),
    async awaitFault({ id, hits, waitMs }) {
      const deadlineMs = clock.monotonicMs() + waitMs;
      while (ruleOf(id).hits < hits && clock.monotonicMs() < deadlineMs) await sleep(clock, POLL_INTERVAL_MS);
      return ruleOf(id).state;
    },
    requests(filter) {
      checkNode(context, filter.node);
      rules();
      if (faults.log === undefined) {
        const hint = 'start it with --allow-control (allowControl: true in the library), or use an ephemeral one';
        throw new KafkaError('POLICY_VIOLATION', `requests are not recorded on a broker with persistent data; ${hint}`);
      }
      const receivers = [...(faults.isShared ? registry.recordingBrokers : image.brokers.keys())];
      return { node: nodeId, ...faults.log.find(filter), wasRestarted: faults.wasRestarted, receivers };
    },
  };
}
