/**
 * Inside `$(…)`, the parser of just-bash takes the `#` of `$#` or `1#2` for a comment, and the parentheses in a real comment for
 * syntax. It does the same with the quoted commas in `{"a,b",c}`, and with `$'`, `*(` and `[` in a here-document. None of that
 * is sure to give an error, so each script is disguised. The parser ends `$'…'` at `\'`, so a script that it cannot parse gets a
 * second try in another spelling.
 */
import { disguiseSign } from './double-parentheses.ts';
import { mapTokens, QUOTED, type Spelling } from './tokens.ts';

const withoutSigns: Spelling = (token, { isInside }) => {
  if (token.startsWith('{'))
    return token.replaceAll(new RegExp(QUOTED, 'gs'), (text) => text.replaceAll(/[,{}]/g, disguiseSign));
  return isInside && token.startsWith('#') ? token.replaceAll(/[()'"`]/g, disguiseSign) : token;
};

const disguiseDocument: Spelling = (token, place) =>
  place.isOutermost && /^[([']$/.test(token) ? disguiseSign(token) : withoutSigns(token, place);

const disguiseCode: Spelling = (token, place) => {
  if (token === '$#') return `\${#}`;
  // Within double quotes, `\"` between backticks is a quote, which the tokens would not show.
  if (token.startsWith('`') && !token.includes('\\"'))
    return `\`${mapTokens(token.slice(1, -1), withoutComments, { within: '$(' }) ?? token.slice(1, -1)}\``;
  const text = withoutSigns(token, place);
  if (place.isInside && token.startsWith('{'))
    return `{${mapTokens(text.slice(1), disguiseCode, { within: '$(' }) ?? text.slice(1)}`;
  return place.isInside && place.isInWord && token === '#' ? disguiseSign(token) : text;
};

// Between backticks, a comment ends at the closing one.
const withoutComments: Spelling = (token, place) =>
  token.startsWith('#') && !place.isInWord ? '' : disguiseCode(token, place);

export const disguiseText = (script: string): string =>
  (/#|<<|(?<!\$)\{(?=\S).*['"\\]/.test(script) &&
    mapTokens(script, disguiseCode, { spellDocument: disguiseDocument })) ||
  script;

export const respelled = (script: string): string | undefined =>
  mapTokens(script, (token) =>
    token.startsWith("$'") ? token.replaceAll(/\\./gs, (each) => (each === "\\'" ? '\\047' : each)) : token,
  );
