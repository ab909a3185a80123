/** The context of subjects without one. */
export const DEFAULT_CONTEXT = '.';
/** The name under which the config and the mode for all contexts are kept. */
export const GLOBAL_SCOPE = ':.__GLOBAL:';
/** A prefix that matches the subjects of all contexts. */
const ANY_CONTEXT = ':*:';

/**
 * Splits `:.staging:orders` into its context `.staging` and the name `orders`. Each context has its own id sequence.
 */
function split(subject: string): { context: string; name: string } {
  if (!subject.startsWith(':.')) return { context: DEFAULT_CONTEXT, name: subject };
  const end = subject.indexOf(':', 1);
  if (end < 0) return { context: subject.slice(1), name: '' };
  return { context: subject.slice(1, end), name: subject.slice(end + 1) };
}

export function contextOf(subject: string): string {
  return split(subject).context;
}

/** The full name of a subject of a context; without a name, that of the context itself. */
export function qualifySubject(context: string, name: string): string {
  return context === DEFAULT_CONTEXT ? name : `:${context}:${name}`;
}

/** Removes the prefix `:.:`, which names the default context. */
export function normalizeSubject(subject: string): string {
  const { context, name } = split(subject);
  return qualifySubject(context, name);
}

/** Puts a subject or a prefix into a context, unless it names one itself. */
export function inContext(context: string, subject: string): string {
  return subject.startsWith(':.') || subject.startsWith(ANY_CONTEXT) ? subject : qualifySubject(context, subject);
}

/** True for a name such as `:.staging:`, which has no subject. */
export const isContext = (scope: string): boolean => split(scope).name === '';

/** True when a scope is the subject, its context, or all contexts. */
export function isInScope(subject: string, scope: string | undefined): boolean {
  return (
    scope === undefined ||
    scope === GLOBAL_SCOPE ||
    scope === subject ||
    scope === qualifySubject(contextOf(subject), '')
  );
}

/** The scopes from which a scope inherits its settings, nearest first. The default context is the empty string. */
export function scopeChain(scope = ''): string[] {
  return [...new Set([scope, qualifySubject(contextOf(scope), ''), GLOBAL_SCOPE])];
}

/** The full name of a subject that a schema of `parent` refers to: without its own context it is in that of `parent`. */
export function referencedSubject(parent: string, subject: string): string {
  const context = contextOf(parent);
  const name = normalizeSubject(subject);
  return context === DEFAULT_CONTEXT || contextOf(name) !== DEFAULT_CONTEXT ? name : `:${context}:${name}`;
}

/** Returns a test for subjects that begin with `prefix`, within its context. */
export function subjectPrefixFilter(prefix: string): (schema: { readonly subject: string }) => boolean {
  if (prefix.startsWith(ANY_CONTEXT)) {
    const name = prefix.slice(ANY_CONTEXT.length);
    return ({ subject }) => split(subject).name.startsWith(name);
  }
  const parsedPrefix = split(prefix);
  return ({ subject }) => {
    const { context, name } = split(subject);
    return context === parsedPrefix.context && name.startsWith(parsedPrefix.name);
  };
}

/** False for names that Confluent's registry rejects: empty, with control characters, or reserved. */
export function isValidSubject(subject: string, { mayBeContext = false } = {}): boolean {
  const { context, name } = split(subject);
  for (const character of subject) {
    const code = character.charCodeAt(0);
    if (code < 0x20 || (code >= 0x7f && code < 0xa0)) return false;
  }
  if (name === '') return mayBeContext;
  return qualifySubject(context, '') !== GLOBAL_SCOPE && name !== '*' && name !== '__GLOBAL' && name !== '__EMPTY';
}
