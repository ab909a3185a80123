import { type Random, seededRandom } from '../../base/random.ts';
import { counted } from '../../base/text/counts.ts';
import type { FaultRule, FaultState, SavedRule } from './types.ts';

const MAX_SHOWN_NAME = 300;

/** A rule that was added, with its counts. The same sequence of {@link choose} gives the same hits on every broker. */
export class Rule {
  readonly id: number;
  readonly fields: FaultRule;
  /** True for a rule of the library's `fail`. It refuses whole requests, and spares only the calls for tests. */
  readonly isOfFail: boolean;
  /** Ends the wait of each request that this rule holds on this broker. */
  readonly releases = new Set<() => void>();
  readonly #random: Random;
  #chosenCount = 0;
  hits = 0;
  isRemoved = false;

  constructor(id: number, fields: FaultRule, isOfFail: boolean) {
    this.id = id;
    this.fields = fields;
    this.isOfFail = isOfFail;
    this.#random = seededRandom(fields.seed ?? 0);
  }

  get isActive(): boolean {
    return this.hits < (this.fields.times ?? Number.POSITIVE_INFINITY);
  }

  /** True when the rule takes the true answer away. */
  get spoils(): boolean {
    const { error, disconnect, silence } = this.fields;
    return error !== undefined || disconnect === true || silence === true;
  }

  /** False when the rule only counts. */
  get disturbs(): boolean {
    return this.spoils || this.fields.delayMs !== undefined;
  }

  get isAfter(): boolean {
    return this.fields.when === 'after';
  }

  /** Counts a request that fits the rule. Returns true for a hit. */
  choose(): boolean {
    const { skip = 0, chance = 1 } = this.fields;
    const isHit = this.isActive && this.#chosenCount++ >= skip && this.#random.float() < chance;
    if (isHit) this.hits++;
    return isHit;
  }

  get saved(): SavedRule {
    return { id: this.id, add: this.fields, isOfFail: this.isOfFail, chosenCount: this.#chosenCount };
  }

  get state(): FaultState {
    const { id, fields, isActive } = this;
    return { id, ...fields, hits: this.hits, isActive, description: describe(fields) };
  }
}

function describe(rule: FaultRule): string {
  const { api, topic, partition, group, transactionalId, clientId, user, node, skip = 0, times, chance, seed } = rule;
  const named = (words: string, name: string | undefined): string | false =>
    name !== undefined && `${words} ${JSON.stringify(name.slice(0, MAX_SHOWN_NAME))}`;
  const requests = [
    api === undefined ? 'requests' : `${api} requests`,
    named(partition === undefined ? 'for the topic' : `for partition ${partition} of the topic`, topic),
    named('of the group', group),
    named('with the transactional id', transactionalId),
    named('from the client', clientId),
    named('of the user', user),
    node !== undefined && `at node ${node}`,
  ];
  return [
    actionText(rule, requests.filter(Boolean).join(' ')),
    rule.when === 'after' && 'after their effect',
    skip > 0 && `skipping ${skip}`,
    chance !== undefined && `with a chance of ${chance} (seed ${seed})`,
    times !== undefined && counted(times, 'time'),
  ]
    .filter(Boolean)
    .join(', ');
}

function actionText({ error, delayMs, disconnect, silence }: FaultRule, requests: string): string {
  if (error !== undefined) return `answers ${requests} with ${error}`;
  if (delayMs !== undefined) return `delays ${requests} by ${delayMs} ms`;
  if (disconnect === true) return `closes the connection of ${requests}`;
  return silence === true ? `leaves ${requests} without an answer` : `counts ${requests}`;
}
