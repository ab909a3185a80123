const SEPARATOR = '-';
/** A part of a name that is this short is a code, such as a country or a version. */
const MAX_CODE_LENGTH = 3;

/**
 * True when two similar names differ by a typo: in case or separators, by one character, or by a transposition.
 * Intentionally similar names differ in a number, a short code, a whole word, or their last character.
 */
export function isTypo(one: string, other: string): boolean {
  const [a = '', b = ''] = [one, other].map((name) => name.toLowerCase().replaceAll(/[._]/g, SEPARATOR));
  if (a.replaceAll(SEPARATOR, '') === b.replaceAll(SEPARATOR, '')) return true;
  const [wordsOfA, wordsOfB] = [a.split(SEPARATOR), b.split(SEPARATOR)];
  const differing = wordsOfA.flatMap((word, at) => (word === wordsOfB[at] ? [] : [[word, wordsOfB[at] ?? '']]));
  const [x = '', y = ''] = differing[0] ?? [];
  if (wordsOfA.length !== wordsOfB.length || differing.length > 1) return false;
  if (Math.max(x.length, y.length) <= MAX_CODE_LENGTH || x.replaceAll(/\D/g, '') !== y.replaceAll(/\D/g, ''))
    return false;
  let at = 0;
  while (x[at] === y[at]) at++;
  const [restOfX, restOfY] = [x.slice(at), y.slice(at)];
  const isDropped = restOfX.slice(1) === restOfY || restOfY.slice(1) === restOfX;
  const isReplaced = restOfX.length > 1 && restOfX.slice(1) === restOfY.slice(1);
  const isSwapped = restOfX.length > 1 && restOfY === restOfX.charAt(1) + restOfX.charAt(0) + restOfX.slice(2);
  return isDropped || isReplaced || isSwapped;
}
