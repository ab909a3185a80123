/** Reads the text of a seed, which is JSON or one document of YAML. */
import { parseObject } from '../../../base/json-object.ts';
import { KafkaError } from '../../../base/kafka-error.ts';
import { TextError } from '../../../base/text/decode.ts';
import { safeLine } from '../../../base/text/escape.ts';
import { jsonTree, type Tree } from '../../../base/text/tree.ts';
import { seedError } from './place.ts';

const MAX_YAML_LENGTH = 4 * 1024 * 1024;

async function yamlTree(text: string, file: string | undefined, name: string): Promise<Tree> {
  const remedy = 'put its records into a file of JSON lines, and name that in recordsFile';
  if (text.length > MAX_YAML_LENGTH) throw new TextError(name, 'too large', `has more than 4 MiB of YAML; ${remedy}`);
  const error = ({ line }: Tree, problem: string): KafkaError => seedError({ file, line, field: '' }, problem);
  const { yamlTrees } = await import('../../../base/text/yaml-reader.ts');
  const trees = yamlTrees(text, name, (tree) => {
    const allowed = tree.kind === 'map' ? ['!!map'] : tree.kind === 'list' ? ['!!seq'] : ['!!str', '!!binary'];
    if (tree.tag !== undefined && !allowed.includes(tree.tag))
      throw error(tree, `: the tag ${tree.tag} has no meaning here; a text that begins with ! needs quotes`);
    const secondMerge = tree.kind === 'map' ? tree.written?.filter(({ merged }) => merged)[1] : undefined;
    if (secondMerge) throw error(secondMerge.key, ': the key "<<" is there twice');
  });
  const [first, second] = trees.filter((tree) => tree.kind !== 'plain' || tree.text !== '');
  if (second !== undefined) throw error(second, 'must be one YAML document');
  return first ?? { kind: 'plain', line: 1, text: '' };
}

/** Throws KafkaError INVALID_REQUEST. */
export async function readDocument(text: string, file: string | undefined): Promise<Tree> {
  const name = file ?? 'the seed';
  try {
    return parseObject(text) === undefined ? await yamlTree(text, file, name) : jsonTree(text, name);
  } catch (error) {
    throw error instanceof TextError ? new KafkaError('INVALID_REQUEST', safeLine(error.message)) : error;
  }
}
