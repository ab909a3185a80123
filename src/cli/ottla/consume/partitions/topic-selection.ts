import { isPattern, topicPattern } from '../../../../admin/inspect/wildcard.ts';
import { listTopics } from '../../../../client/admin/topics/list-topics.ts';
import type { SubscriptionRequest } from '../../../../client/consumer/group/subscription.ts';
import type { KafkaClient } from '../../../../client/index.ts';
import { safeLine } from '../../../../common/base/text/escape.ts';
import { aclsMayHideTopics } from '../../../connection/security/hidden-topics.ts';
import type { CommandContext } from '../../../framework/context.ts';
import { CommandError, usageError } from '../../../framework/error.ts';
import { listHint } from '../../../records/topic-client.ts';

const WILDCARD_HINT = 'Only * is special in a pattern; it matches any text.';
const REGEX_METACHARACTERS = /[?[\]^$|+\\(){}]/;

/** The topics that a command line names: some by their names, and some by patterns. */
export class TopicSelection {
  readonly names: readonly string[];
  readonly #patterns: ReadonlyMap<string, (name: string) => boolean>;

  /** Throws CommandError for a regular expression or a list, which no topic could match. */
  constructor(args: readonly string[]) {
    for (const arg of args) {
      const hint = REGEX_METACHARACTERS.test(arg)
        ? WILDCARD_HINT
        : arg.includes(',')
          ? 'Separate topics with spaces.'
          : '';
      if (hint !== '') throw usageError(`invalid topic name ${safeLine(JSON.stringify(arg))}`, hint);
    }
    this.names = [...new Set(args.filter((arg) => !isPattern(arg)))];
    this.#patterns = new Map(args.filter(isPattern).map((arg) => [arg, topicPattern(arg)]));
  }

  get hasPatterns(): boolean {
    return this.#patterns.size > 0;
  }

  get mayMatchMultiple(): boolean {
    return this.hasPatterns || this.names.length > 1;
  }

  includes(topic: string): boolean {
    return this.names.includes(topic) || [...this.#patterns.values()].some((matches) => matches(topic));
  }

  get subscription(): SubscriptionRequest {
    if (!this.hasPatterns) return { topics: this.names };
    return { pattern: { test: (topic) => this.includes(topic) }, excludeInternal: false };
  }

  /** The named topics, and those that match now. Throws CommandError for a pattern that matches none. */
  async find(client: KafkaClient, io: CommandContext): Promise<string[]> {
    if (!this.hasPatterns) return [...this.names];
    const all = (await listTopics(client, { listInternal: true })).map(({ name }) => name);
    for (const [arg, matches] of this.#patterns) {
      if (all.some(matches)) continue;
      const visibilityNote = (await aclsMayHideTopics(client)) ? ' that you may see' : '';
      const hint = arg.includes('.*') ? WILDCARD_HINT : listHint(io);
      const message = `no topic${visibilityNote} matches ${safeLine(JSON.stringify(arg))}`;
      throw new CommandError('UNKNOWN_TOPIC_OR_PARTITION', message, { hint });
    }
    return [...new Set([...this.names, ...all.filter((name) => this.includes(name))])];
  }
}
