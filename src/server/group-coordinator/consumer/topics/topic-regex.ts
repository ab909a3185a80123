import type { RE2JS } from 're2js';
import { KafkaError } from '../../../../common/base/kafka-error.ts';
import { loadRe2js } from '../../../../common/base/system/dependencies.ts';

/**
 * The longest allowed pattern, with repetitions written out: `[a-z]{3}` counts 15. Compiling and matching take time in
 * proportion to this length, up to 50 ms for one name of 249 characters. Apache Kafka has no limit, because it matches in a
 * separate thread.
 */
const MAX_EXPANDED_LENGTH = 4096;
const MAX_TOPIC_NAME_LENGTH = 249;

/**
 * Compiles the pattern of a subscription. The syntax is RE2, as in Kafka; matching takes linear time. Throws KafkaError
 * INVALID_REGULAR_EXPRESSION when the pattern is not valid.
 * @param maxInputLength the length of the longest string to match. Above the topic name limit, the pattern limit
 *   shrinks in proportion.
 */
export function compileTopicRegex(regex: string, maxInputLength = MAX_TOPIC_NAME_LENGTH): RE2JS {
  const maxLength = MAX_EXPANDED_LENGTH * Math.min(1, MAX_TOPIC_NAME_LENGTH / maxInputLength);
  const { RE2JS, RE2JSSyntaxException } = loadRe2js();
  try {
    if (regex.length > maxLength || expandedLength(regex) > maxLength)
      throw new RE2JSSyntaxException('expression is too long');
    return RE2JS.compile(regex);
  } catch (error) {
    // Kafka's message contains the description without the part of the pattern that is wrong.
    const description = error instanceof RE2JSSyntaxException ? error.error : String(error);
    throw new KafkaError(
      'INVALID_REGULAR_EXPRESSION',
      `SubscribedTopicRegex \`${regex}\` is not a valid regular expression: ${description}.`,
    );
  }
}

// Matches, in this order: quoted text, a character class (POSIX classes included), an escape, a repetition, any character.
const TOKEN = /\\Q(?:(?!\\E).)*(?:\\E)?|\[\^?\]?(?:\[:\^?\w*:\]|\\.|[^\]\\])*\]?|\\.|\{(\d+)(?:,(\d*))?\}|./gs;

/** The length of a pattern with all counted repetitions written out. */
function expandedLength(regex: string): number {
  /** For each open group, the length of the text before it. */
  const outer: number[] = [];
  let length = 0;
  /** The length of the last element, which a following repetition repeats. */
  let last = 0;
  for (const [token, from, to] of regex.matchAll(TOKEN)) {
    if (token === '(') {
      outer.push(length);
      length = 0;
      last = 1;
    } else if (token === ')') {
      last = length + 1;
      length = outer.pop() ?? 0;
    } else if (from !== undefined) {
      length -= last;
      last *= Math.max(1, Number(from), Number(to ?? 0));
    } else last = token.length;
    length += last;
  }
  return outer.reduce((sum, before) => sum + before, length);
}

/** Searches for topics that match patterns. The search is incremental, because thousands of names can take long. */
export class TopicSearch {
  /** The sorted names of the matching topics by pattern. A pattern must match the whole name. */
  readonly matching = new Map<string, readonly string[]>();
  readonly #steps: Iterator<void>;

  constructor(regexes: readonly string[], topicNames: Iterable<string>) {
    this.#steps = this.#search(regexes, [...topicNames]);
  }

  /** Continues until `shouldYield` returns true. Returns true when the search is complete. */
  resume(shouldYield: () => boolean): boolean {
    while (this.#steps.next().done !== true) if (shouldYield()) return false;
    return true;
  }

  *#search(regexes: readonly string[], topicNames: readonly string[]): Generator<void> {
    for (const regex of regexes) {
      const pattern = compileTopicRegex(regex);
      const matching: string[] = [];
      for (const name of topicNames) {
        if (pattern.matches(name)) matching.push(name);
        yield;
      }
      this.matching.set(regex, matching.sort());
    }
  }
}
