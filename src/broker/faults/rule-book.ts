import type { Journal } from './journal.ts';
import { Rule } from './rule.ts';
import type { FaultRule, SavedRule } from './types.ts';

/**
 * A change to the fault rules or their counters; `by` is the id of the node that wrote it. The launcher of a cluster
 * writes `add`, too.
 */
export type Entry =
  | (Partial<SavedRule> & { readonly add: FaultRule; readonly by?: number })
  | { readonly remove: readonly number[]; readonly by?: number }
  /** A request matched the rule with this id. */
  | { readonly choose: number; readonly by: number }
  /** A broker has recorded its first request. */
  | { readonly receive: true; readonly by: number }
  | { readonly clear: true; readonly by?: number };

export interface RuleEvents {
  added(rule: Rule): void;
  removed(rule: Rule): void;
  cleared(): void;
}

/**
 * The rules and their counts. Only entries of the journal change them, so the brokers of a cluster that share one journal agree
 * on every id and every hit.
 */
export class RuleBook {
  /** By id, oldest first. */
  readonly rules = new Map<number, Rule>();
  /** The brokers that have recorded requests since the last clearing. */
  readonly receivers = new Set<number>();
  /** Undefined while the entries from before this process are read. */
  readonly #events: RuleEvents | undefined;
  readonly #journal: Journal<Entry>;
  readonly #nodeId: number;
  #lastId = 0;
  /** The rule that the last entry of this broker has added or hit. */
  #outcome: Rule | undefined;

  constructor(journal: Journal<Entry>, nodeId: number, events: RuleEvents) {
    this.#journal = journal;
    this.#nodeId = nodeId;
    this.catchUp();
    this.#events = events;
  }

  /** Applies the entries that other brokers have written. */
  catchUp(): void {
    this.#journal.readNew((entry) => {
      const outcome = this.#apply(entry);
      if (entry.by === this.#nodeId) this.#outcome = outcome;
    });
  }

  /** The rule that the library's `fail` has added for an API. */
  ruleOfFail(api: string): Rule | undefined {
    for (const rule of this.rules.values()) if (rule.origin.isOfFail && rule.fields.api === api) return rule;
    return undefined;
  }

  /** Writes an entry and applies it. Returns the rule that it has added or hit. Throws the system's error for a failed write. */
  write(entry: Entry): Rule | undefined {
    this.#outcome = undefined;
    this.#journal.append(entry);
    this.catchUp();
    return this.#outcome;
  }

  #apply(entry: Entry): Rule | undefined {
    if ('choose' in entry) {
      const rule = this.rules.get(entry.choose);
      return rule?.choose() === true ? rule : undefined;
    }
    if ('add' in entry) {
      const { chosenCount = 0, by: _, ...added } = entry;
      const rule = new Rule({ id: this.#lastId + 1, ...added });
      this.#lastId = Math.max(this.#lastId, rule.id);
      for (let count = chosenCount; count > 0; count--) rule.choose();
      this.rules.set(rule.id, rule);
      this.#events?.added(rule);
      return rule;
    }
    if ('receive' in entry) this.receivers.add(entry.by);
    else if ('remove' in entry) this.#remove(entry.remove);
    else if ('clear' in entry) {
      this.#remove([...this.rules.keys()]);
      this.receivers.clear();
      this.#events?.cleared();
    }
    return undefined;
  }

  #remove(ids: readonly number[]): void {
    for (const rule of ids.flatMap((id) => this.rules.get(id) ?? [])) {
      this.rules.delete(rule.id);
      rule.isRemoved = true;
      this.#events?.removed(rule);
    }
  }
}
