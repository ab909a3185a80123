import { isInternalTopic } from '../../common/base/internal-topics.ts';

export function isPattern(text: string): boolean {
  return text.includes('*');
}

/** Returns a matcher for a pattern in which `*` matches any substring. It never backtracks. */
export function wildcardMatcher(pattern: string): (text: string) => boolean {
  const [first = '', ...rest] = pattern.split('*');
  const last = rest.pop();
  if (last === undefined) return (text) => text === first;
  return (text) => {
    if (!text.startsWith(first) || !text.endsWith(last) || text.length < first.length + last.length) return false;
    let at = first.length;
    const end = text.length - last.length;
    for (const part of rest) {
      const found = text.indexOf(part, at);
      if (found < 0 || found + part.length > end) return false;
      at = found + part.length;
    }
    return true;
  };
}

/** Returns a matcher for topic names. Internal topics match only a pattern that begins with `_`. */
export function topicPattern(pattern: string): (topic: string) => boolean {
  const matches = wildcardMatcher(pattern);
  return (topic) => matches(topic) && (pattern.startsWith('_') || !isInternalTopic(topic));
}
