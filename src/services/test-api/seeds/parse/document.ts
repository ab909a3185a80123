/** Parses a seed (a test fixture), which is JSON or a single YAML document, into a tree. */

import { runStepsAsync, StepBudget } from '../../../../common/base/async/steps.ts';
import { sleep, systemClock } from '../../../../common/base/clock.ts';
import { KafkaError } from '../../../../common/base/kafka-error.ts';
import { TextError } from '../../../../common/base/text/decode.ts';
import { characterName, safeLine } from '../../../../common/base/text/escape.ts';
import { isJson, JsonError } from '../../../../common/base/text/json-reader.ts';
import { type DocumentTree, jsonTree, TooDeepError } from '../../../../common/base/text/tree.ts';
import { describeJsonError } from './json-error.ts';
import { INVISIBLE_CHARACTER, messageAt, type SeedWarnings, seedError, truncateText } from './source-location.ts';

const MAX_YAML_LENGTH = 4 * 1024 * 1024;
export const RECORDS_FILE_HINT =
  'put the records of a large seed into a file of JSON lines, and name that in recordsFile';
/** An invisible character used as indentation, or after a dash or a colon. */
const INVISIBLE_AS_SPACE = new RegExp(`(?:^[ -]*|:)(${INVISIBLE_CHARACTER.source})`, 'm');
/** Matches input that is meant as JSON. Block-style YAML starts differently. */
const START_OF_JSON = /^[\s\u200b-\u200f\u2060]*(?:(?:#.*|---)\n\s*){0,100}[[{/]/;
/**
 * Unquoted scalars that are not just strings without quotes: comments, values without a comma, or literals of another
 * language.
 */
const NON_STRING_PATTERNS = [
  /\n|"|(?<!:\/?)\/\/|(?:^|[\s\d])\/\*|\*\/$|\s'/,
  /^(?:true|false|null|-?\d[\d.e+-]*)(?:\s+(?:true|false|null|-?\d[\d.e+-]*))+$/i,
  /^(?:NaN|[-+]?Infinity|None|nil|undefined|True|False|TRUE|FALSE|[-+]?(?:\.\d+|\d+\.|0x[\da-fA-F]+)|\+\d+(?:\.\d+)?)$/,
  INVISIBLE_CHARACTER,
  /^[\u2018-\u201f]/,
];

async function yamlTree(
  text: string,
  file: string | undefined,
  onTree: (tree: DocumentTree) => void,
): Promise<DocumentTree> {
  const name = file ?? 'the seed';
  if (text.length > MAX_YAML_LENGTH) throw new TextError(name, 'too large', 'has more than 4 MiB of YAML');
  const error = ({ line }: DocumentTree, problem: string): KafkaError => seedError({ file, line, field: '' }, problem);
  const { yamlTrees } = await import('../../../../common/base/text/yaml-reader.ts');
  const steps = yamlTrees(text, name, (tree) => {
    const allowed = tree.kind === 'map' ? ['!!map'] : tree.kind === 'list' ? ['!!seq'] : ['!!str', '!!binary'];
    if (tree.tag !== undefined && !allowed.includes(tree.tag))
      throw error(
        tree,
        `: the tag ${truncateText(tree.tag, 80)} has no meaning here; a string that begins with ! needs quotes`,
      );
    const secondMerge = tree.kind === 'map' ? tree.sourceMembers?.filter(({ merged }) => merged)[1] : undefined;
    if (secondMerge) throw error(secondMerge.key, ': the key "<<" is duplicated');
    onTree(tree);
  });
  const trees = await runStepsAsync(steps, systemClock);
  const [first, second] = trees.filter((tree) => tree.kind !== 'plain' || tree.text !== '');
  if (second !== undefined) throw error(second, 'must be one YAML document');
  return first ?? { kind: 'plain', line: 1, text: '' };
}

/** Parses invalid JSON as YAML when that is unambiguous, because only quotes are missing. */
async function parseUnquotedJson(text: string, file: string): Promise<DocumentTree | undefined> {
  let unbracedMapCount = 0;
  let hasEmptyValue = false;
  const tree = await yamlTree(text, file, (node) => {
    if (node.kind !== 'map') return;
    unbracedMapCount++;
    hasEmptyValue ||= node.sourceMembers?.some(({ value }) => value.kind === 'plain' && value.text === '') === true;
  }).catch(() => undefined);
  if (tree === undefined || hasEmptyValue) return undefined;
  const { TOKENS_PER_STEP, yamlTokens } = await import('../../../../common/base/text/yaml-syntax.ts');
  const budget = new StepBudget(TOKENS_PER_STEP);
  for (const { type, source } of yamlTokens(text)) {
    if (budget.shouldYield()) await sleep(systemClock, 0);
    if (type === 'flow-map-start') unbracedMapCount--;
    if (type === 'text' && NON_STRING_PATTERNS.some((pattern) => pattern.test(source.trim()))) return undefined;
    if (type === 'double-quoted-scalar' && !isJson(source.replaceAll('\t', ' '))) return undefined;
    if (type === 'single-quoted-scalar' && /[\\\n]/.test(source)) return undefined;
  }
  return unbracedMapCount === 0 ? tree : undefined;
}

async function treeOf(text: string, file: string | undefined, warnings: SeedWarnings): Promise<DocumentTree> {
  const warnOfInvisibleCharacter = (tree: DocumentTree): void => {
    const [, character] = (tree.kind === 'plain' && INVISIBLE_AS_SPACE.exec(tree.text)) || [];
    if (character === undefined) return;
    const problem = `: ${characterName(character)} is not whitespace in YAML, so it is part of a string; replace it, or add quotes`;
    warnings.add(messageAt({ file, line: tree.line, field: '' }, problem), 'space');
  };
  const isJsonFile = file !== undefined && /\.jsonc?$/i.test(file);
  try {
    return await runStepsAsync(jsonTree(text, file ?? 'the seed'), systemClock);
  } catch (error) {
    if (!(error instanceof JsonError)) throw error;
    if (!isJsonFile) return yamlTree(text, file, warnOfInvisibleCharacter);
    const location = { file, line: error.line, field: '' };
    const problem = `: it is not valid JSON: ${describeJsonError(text, error)}`;
    const tree = START_OF_JSON.test(text)
      ? await parseUnquotedJson(text, file)
      : await yamlTree(text, file, warnOfInvisibleCharacter);
    if (tree?.kind !== 'map') throw seedError(location, problem);
    warnings.add(messageAt(location, `${problem}; the file is read as YAML, so fix it or name it .yaml`));
    return tree;
  }
}

/** Extends a YAML seed's error with the first invisible character used instead of a space, which is often the cause. */
export function withInvisibleCharacterHint(error: unknown, text: string): unknown {
  const found = error instanceof KafkaError && !START_OF_JSON.test(text) ? INVISIBLE_AS_SPACE.exec(text) : null;
  if (found === null || !(error instanceof KafkaError)) return error;
  const name = characterName(found[1] ?? '');
  const line = text.slice(0, found.index + 1).split('\n').length;
  return new KafkaError(error.errorName, `${error.message}; line ${line} has ${name}, which is not whitespace in YAML`);
}

/** Throws KafkaError INVALID_REQUEST. */
export async function readDocument(
  text: string,
  file: string | undefined,
  warnings: SeedWarnings,
): Promise<DocumentTree> {
  try {
    return await treeOf(text, file, warnings);
  } catch (error) {
    if (!(error instanceof TextError)) throw error;
    const hint = error.problem === 'too large' && !(error instanceof TooDeepError) ? `; ${RECORDS_FILE_HINT}` : '';
    throw new KafkaError('INVALID_REQUEST', safeLine(error.message + hint), { cause: error });
  }
}
