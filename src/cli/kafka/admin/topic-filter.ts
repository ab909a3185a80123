import { INTERNAL_TOPICS } from '../../../common/base/internal-topics.ts';
import { JavaException } from '../../java/errors.ts';
import { javaRegex } from '../../java/regex.ts';

/** The topics that a `--topic` pattern matches. The pattern is a regular expression for the whole name; a comma means "or". */
export class TopicFilter {
  /** The pattern after Kafka has removed spaces and quotes. */
  readonly regex: string;
  readonly #expression: RegExp;

  /** Throws {@link JavaException} with Kafka's text when the pattern is not a valid regular expression. */
  constructor(pattern: string) {
    this.regex = pattern
      .trim()
      .replaceAll(',', '|')
      .replaceAll(' ', '')
      .replace(/^["']+/, '')
      .replace(/(?<!["'])["']+$/, '');
    try {
      this.#expression = javaRegex(this.regex);
    } catch {
      throw new JavaException('java.lang.RuntimeException', `${pattern} is an invalid regex.`);
    }
  }

  /** True when the whole name matches. Internal topics never match when they are excluded. */
  allows(topic: string, excludeInternal: boolean): boolean {
    return this.#expression.test(topic) && !(excludeInternal && INTERNAL_TOPICS.has(topic));
  }
}
