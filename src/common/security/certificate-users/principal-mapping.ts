import { configError, type KafkaError } from '../../base/kafka-error.ts';
import { loadRe2js } from '../../base/system/dependencies.ts';

/** Turns the subject of a certificate into a user name. Undefined when no rule applies. */
export type PrincipalMapping = (subject: string) => string | undefined;

interface Match {
  readonly start: number;
  readonly end: number;
  readonly groupCount: number;
  group(which: number | string): string;
}

/** A compiled pattern. */
interface Pattern {
  matchesFully(text: string): boolean;
  findAll(text: string): Iterable<Match>;
}

// Kafka ignores what follows the flag of a rule, up to the next comma.
const RULE = /^(?:DEFAULT|RULE:((?:\\.|[^\\/])*)\/((?:\\.|[^\\/])*)\/([LU]?)([^,]*))?\s*(?:,\s*|$)/;

function invalid(rule: string, reason: string): KafkaError {
  return configError(
    `ssl.principal.mapping.rules has an invalid rule, ${reason}: ${rule}`,
    'ssl.principal.mapping.rules',
  );
}

/** Parses `ssl.principal.mapping.rules` (KIP-371). Throws KafkaError INVALID_CONFIG. */
export function principalMapping(rulesText: string): PrincipalMapping {
  const rules: PrincipalMapping[] = [];
  for (let rest = rulesText.trim(); rest !== '';) {
    const [rule, pattern, replacement = '', flag = '', excess = ''] = RULE.exec(rest) ?? [];
    if (rule === undefined || excess.trim() !== '') {
      throw invalid(rule ?? rest, 'which is neither DEFAULT nor RULE:pattern/replacement/ with L or U at the end');
    }
    for (const [, name] of replacement.matchAll(/\$\{(\w+)\}/g)) {
      if (!pattern?.includes(`(?<${name}>`)) throw invalid(rule, `whose pattern has no group ${name}`);
    }
    if (pattern !== undefined) rules.push(ruleOf(compile(pattern), replacement, flag));
    else if (rule.startsWith('DEFAULT')) rules.push((subject) => subject);
    rest = rest.slice(rule.length);
  }
  return (subject) => {
    for (const rule of rules) {
      const name = rule(subject);
      if (name !== undefined) return name;
    }
    return undefined;
  };
}

// Kafka tests the whole subject, but then replaces every match. So `RULE:.*/x/` gives "xx" there, too.
function ruleOf(pattern: Pattern, replacement: string, flag: string): PrincipalMapping {
  return (subject) => {
    if (!pattern.matchesFully(subject)) return undefined;
    let name = '';
    let at = 0;
    for (const match of pattern.findAll(subject)) {
      name += subject.slice(at, match.start) + expand(replacement, match);
      at = match.end;
    }
    name += subject.slice(at);
    if (flag === '') return name;
    return flag === 'L' ? name.toLowerCase() : name.toUpperCase();
  };
}

// Java consumes the longest run of digits that is a valid group number. Kafka keeps a reference to a missing group
// literally.
function expand(replacement: string, match: Match): string {
  return replacement.replaceAll(
    /\\(.)|\$(\d+)|\$\{(\w+)\}/g,
    (text, quoted?: string, digits?: string, name?: string) => {
      if (digits === undefined) return quoted ?? match.group(name ?? '');
      let length = digits.length;
      while (length > 0 && Number(digits.slice(0, length)) > match.groupCount) length--;
      return length === 0 ? text : match.group(Number(digits.slice(0, length))) + digits.slice(length);
    },
  );
}

/** RE2 has Java's syntax and needs linear time. It lacks lookaround and back references, which JavaScript has. */
function compile(source: string): Pattern {
  try {
    return re2Pattern(source);
  } catch {
    try {
      return javaScriptPattern(source);
    } catch {
      throw invalid(source, 'whose pattern ottla cannot compile');
    }
  }
}

function re2Pattern(source: string): Pattern {
  const { RE2JS } = loadRe2js();
  const pattern = RE2JS.compile(source);
  const groupCount = pattern.groupCount();
  return {
    matchesFully: (text) => pattern.matcher(text).matches(),
    *findAll(text) {
      for (const matcher = pattern.matcher(text); matcher.find();) {
        yield { start: matcher.start(), end: matcher.end(), groupCount, group: (which) => matcher.group(which) ?? '' };
      }
    },
  };
}

function javaScriptPattern(javaSource: string): Pattern {
  // The flag u rejects the escapes that only Java knows. It also rejects needless ones, which Java allows.
  const flags = javaSource.startsWith('(?i)') ? 'iu' : 'u';
  const source = javaSource
    .replace(/^\(\?i\)/, '')
    .replaceAll(/\\([^A-Za-z0-9])/g, (_, character: string) => `\\u{${character.charCodeAt(0).toString(16)}}`);
  const [anchored, globalPattern] = [new RegExp(`^(?:${source})$`, flags), new RegExp(source, `g${flags}`)];
  return {
    matchesFully: (text) => anchored.test(text),
    findAll: (text) =>
      [...text.matchAll(globalPattern)].map((match) => ({
        start: match.index,
        end: match.index + match[0].length,
        groupCount: match.length - 1,
        group: (which) => (typeof which === 'number' ? match[which] : match.groups?.[which]) ?? '',
      })),
  };
}
