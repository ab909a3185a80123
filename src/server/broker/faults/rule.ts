import { type Random, seededRandom } from '../../../common/base/random.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { formatWaitTime } from '../../../common/base/text/durations.ts';
import { actionsOf, type FaultAction } from '../../../common/protocol/fault-actions.ts';
import type { FaultRule, FaultState, RequestChoice, SavedRule } from './types.ts';

const MAX_DISPLAYED_NAME_LENGTH = 300;

/** The action fields of a rule: those that neither select requests nor decide when it hits. */
type ActionField = Exclude<keyof FaultRule, keyof RequestChoice | 'skip' | 'times' | 'chance' | 'seed' | 'when'>;

type ActionFormatter = (requests: string, rule: FaultRule) => string;

/**
 * The description of each action. The two types make the compiler check that FAULT_ACTIONS and FaultRule have the same
 * actions.
 */
const ACTION_FORMATTERS: Record<ActionField, ActionFormatter> = {
  error: (requests, { error }) => `answers ${requests} with ${error}`,
  delayMs: (requests, { delayMs = 0 }) => `delays ${requests} by ${formatWaitTime(delayMs)}`,
  disconnect: (requests) => `closes the connection of ${requests}`,
  silence: (requests) => `leaves ${requests} without a response`,
} satisfies Record<FaultAction, ActionFormatter>;

/**
 * An installed fault rule and its counters. The same sequence of {@link recordMatch} calls gives the same hits on every
 * broker.
 */
export class InstalledRule {
  readonly id: number;
  readonly fields: FaultRule;
  /** Undefined when the rule only counts. */
  readonly action: FaultAction | undefined;
  /** The rule as it was added. */
  readonly definition: Omit<SavedRule, 'chosenCount'>;
  /** One callback for each request that this rule is delaying on this broker. */
  readonly releaseCallbacks = new Set<() => void>();
  readonly #random: Random;
  #matchCount = 0;
  hits = 0;
  isRemoved = false;

  constructor(definition: InstalledRule['definition']) {
    this.definition = definition;
    this.id = definition.id;
    this.fields = definition.add;
    this.action = actionsOf(definition.add)[0];
    this.#random = seededRandom(definition.add.seed ?? 0);
  }

  get isActive(): boolean {
    return this.hits < (this.fields.times ?? Number.POSITIVE_INFINITY);
  }

  /** True when the client does not get the real response. */
  get replacesResponse(): boolean {
    return this.action !== undefined && this.action !== 'delayMs';
  }

  get appliesAfterHandler(): boolean {
    return this.fields.when === 'after';
  }

  /** Counts a request that matches the rule. Returns true for a hit, i.e. when the fault is to be applied. */
  recordMatch(): boolean {
    const { skip = 0, chance = 1 } = this.fields;
    const isHit = this.isActive && this.#matchCount++ >= skip && this.#random.float() < chance;
    if (isHit) this.hits++;
    return isHit;
  }

  get saved(): SavedRule {
    return { ...this.definition, chosenCount: this.#matchCount };
  }

  get state(): FaultState {
    const { id, fields, isActive } = this;
    return { id, ...fields, hits: this.hits, isActive, description: describe(this) };
  }
}

function describe({ fields: rule, action }: InstalledRule): string {
  const { api, topic, partition, group, transactionalId, clientId, user, node, skip = 0, times, chance, seed } = rule;
  const clause = (prefix: string, name: string | undefined): string | false =>
    name !== undefined && `${prefix} ${JSON.stringify(name.slice(0, MAX_DISPLAYED_NAME_LENGTH))}`;
  const requests = [
    api === undefined ? 'requests' : `${api} requests`,
    clause(partition === undefined ? 'for the topic' : `for partition ${partition} of the topic`, topic),
    clause('of the group', group),
    clause('with the transactional id', transactionalId),
    clause('from the client', clientId),
    clause('of the user', user),
    node !== undefined && `at node ${node}`,
  ]
    .filter(Boolean)
    .join(' ');
  return [
    action === undefined ? `counts ${requests}` : ACTION_FORMATTERS[action](requests, rule),
    rule.when === 'after' && 'after processing them',
    skip > 0 && `skipping ${skip}`,
    chance !== undefined && `with a chance of ${chance} (seed ${seed})`,
    times !== undefined && pluralize(times, 'time'),
  ]
    .filter(Boolean)
    .join(', ');
}
