import type { Journal } from './journal.ts';
import { InstalledRule } from './rule.ts';
import type { FaultRule, SavedRule } from './types.ts';

/**
 * A change to the fault injection rules or their counters; `by` is the id of the node that wrote it. The process that
 * launches a local cluster writes `add`, too.
 */
export type RuleJournalEntry =
  | (Partial<SavedRule> & { readonly add: FaultRule; readonly by?: number })
  | { readonly remove: readonly number[]; readonly by?: number }
  /** A request matched the rule with this id. */
  | { readonly choose: number; readonly by: number }
  /** A broker has recorded its first request. */
  | { readonly receive: true; readonly by: number }
  | { readonly clear: true; readonly by?: number };

export interface RuleEvents {
  added(rule: InstalledRule): void;
  removed(rule: InstalledRule): void;
  cleared(): void;
}

/**
 * The rules and their counts. Only entries of the journal change them, so the brokers of a cluster that share one journal agree
 * on every id and every hit.
 */
export class RuleRegistry {
  /** By id, oldest first. */
  readonly rules = new Map<number, InstalledRule>();
  /** The brokers that have recorded requests since the last clearing. */
  readonly recordingBrokers = new Set<number>();
  /** Undefined while the entries from before this process are read. */
  readonly #events: RuleEvents | undefined;
  readonly #journal: Journal<RuleJournalEntry>;
  readonly #nodeId: number;
  #lastId = 0;
  /** The rule that the last entry of this broker has added or hit. */
  #lastAffectedRule: InstalledRule | undefined;

  constructor(journal: Journal<RuleJournalEntry>, nodeId: number, events: RuleEvents) {
    this.#journal = journal;
    this.#nodeId = nodeId;
    this.catchUp();
    this.#events = events;
  }

  /** Applies the entries that other brokers have written. */
  catchUp(): void {
    this.#journal.readNew((entry) => {
      const affectedRule = this.#apply(entry);
      if (entry.by === this.#nodeId) this.#lastAffectedRule = affectedRule;
    });
  }

  /** The rule that the library's `fail()` has added for an API; `isOfFail` marks such rules. */
  failCallRule(api: string): InstalledRule | undefined {
    for (const rule of this.rules.values()) if (rule.definition.isOfFail && rule.fields.api === api) return rule;
    return undefined;
  }

  /** Writes an entry and applies it. Returns the rule that it has added or hit. Throws the system's error for a failed write. */
  write(entry: RuleJournalEntry): InstalledRule | undefined {
    this.#lastAffectedRule = undefined;
    this.#journal.append(entry);
    this.catchUp();
    return this.#lastAffectedRule;
  }

  #apply(entry: RuleJournalEntry): InstalledRule | undefined {
    if ('choose' in entry) {
      const rule = this.rules.get(entry.choose);
      return rule?.recordMatch() === true ? rule : undefined;
    }
    if ('add' in entry) {
      const { chosenCount = 0, by: _, ...added } = entry;
      const rule = new InstalledRule({ id: this.#lastId + 1, ...added });
      this.#lastId = Math.max(this.#lastId, rule.id);
      for (let count = chosenCount; count > 0; count--) rule.recordMatch();
      this.rules.set(rule.id, rule);
      this.#events?.added(rule);
      return rule;
    }
    if ('receive' in entry) this.recordingBrokers.add(entry.by);
    else if ('remove' in entry) this.#remove(entry.remove);
    else if ('clear' in entry) {
      this.#remove([...this.rules.keys()]);
      this.recordingBrokers.clear();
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
