/**
 * Lists as shells deliver them. PowerShell reads an unquoted `a,b` as an array, and npm's shim passes that on as the one argument
 * `a b`.
 */

export const QUOTES_HINT =
  "In PowerShell, put a value with commas in quotes, as in 'a,b': otherwise they become blanks.";

/** Spaces beside `:`, `=` or a bracket are padding, as in the replica assignment `1 : 2`. */
const SEPARATING_SPACES = /(?<=[^\s:=[]) +(?=[^\s:=\]])/g;
/** The list configs whose items never contain a space. Paths and rules may contain one. */
const LIST_CONFIG =
  /(?:^|\.)(?:cleanup\.policy|throttled\.replicas|listeners|listener\.names|protocol\.map|process\.roles|quorum\.voters|quorum\.bootstrap\.servers|enabled\.mechanisms|(?:enabled|rebalance)\.protocols|cipher\.suites|assignors|assignment\.strategy|per\.ip\.overrides)$/;

/**
 * Turns `a b` into `a,b`, for a list whose items cannot contain spaces. A string that still has a comma has not lost
 * any.
 */
export function restoreCommas(text: string): string {
  return text.includes(',') ? text : text.replace(SEPARATING_SPACES, ',');
}

/** Splits a list whose items cannot contain spaces. */
export function splitList(text: string): string[] {
  return restoreCommas(text)
    .split(',')
    .map((item) => item.trim());
}

/** Restores the commas in the value of a config that is a list. Any other value stays as it is. */
export function restoreConfigCommas(name: string, value: string): string {
  return LIST_CONFIG.test(name) && !value.includes('=') ? restoreCommas(value) : value;
}

/** Does the same, and removes the brackets that kafka-configs needs around a list. */
export function normalizeListValue(name: string, value: string): string {
  return LIST_CONFIG.test(name) ? restoreCommas(value.replace(/^\[([^[\]]*)\]$/, '$1')) : value;
}

/** Splits `a.b=1,c.d=2` and `a.b=1 c.d=2` before each name of a config. */
export function splitConfigPairs(text: string): string[] {
  return text.split(/(?:, ?| )(?=(?:[a-z][a-z\d]*(?:[._][a-z\d]+)+|preallocate)=)/);
}
