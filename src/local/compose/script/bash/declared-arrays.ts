/**
 * In `declare -a NAME=(...)`, the parser of just-bash drops defaults and command substitutions. It keeps them in a plain
 * assignment, so the declaration is disguised as one while the text is parsed.
 */
import { rejection } from './rejected-forms.ts';
import {
  type Assignment,
  assignment,
  command,
  group,
  literal,
  type Node,
  nameOf,
  nodesIn,
  statement,
  textOf,
  word,
} from './tree.ts';

const DISGUISE = '__ottla_declare';
const DECLARATION = /(?<![\w-])(?:declare|typeset|local|readonly|export)(?: +-\w+)*(?= +\w+=\()/g;
const DISGUISED = new RegExp(`${DISGUISE}=([\\w,-]+)`, 'g');

export function disguiseDeclarations(script: string): string {
  return script.replaceAll(DECLARATION, (words) => `${DISGUISE}=${words.replaceAll(' ', ',')}`);
}

/** In `NAME=([$key]=value)`, just-bash does not expand the key. */
function withComputedKeys(node: Assignment): Assignment[] {
  const computed: Assignment[] = [];
  const array = node.array?.filter(({ parts }) => {
    const [first] = parts;
    const end = parts.findIndex((part) => part.type === 'Literal' && part.value.includes(']='));
    const key = parts.slice(1, end);
    if (first?.type !== 'Glob' || end < 0 || textOf(word(...key)) !== undefined) return true;
    const [keyEnd = '', valueStart = ''] = textOf(parts[end])?.split(/\]=(.*)/s) ?? [];
    computed.push(
      assignment('__ottla_key', word(...literal(first.pattern.slice(1)).parts, ...key, ...literal(keyEnd).parts)),
      assignment(`${node.name}[$__ottla_key]`, word(...literal(valueStart).parts, ...parts.slice(end + 1))),
    );
    return false;
  });
  return [{ ...node, array: array ?? null }, ...computed];
}

export function restoreDeclaration(node: Node): Node {
  if (node.type === 'Literal' || node.type === 'SingleQuoted')
    return { ...node, value: node.value.replaceAll(DISGUISED, (_, words: string) => words.replaceAll(',', ' ')) };
  if (node.type !== 'SimpleCommand') return node;
  const [first, ...assignments] = node.assignments;
  if (first?.name !== DISGUISE) {
    const isDamaged = node.args.some(
      (arg) =>
        /^\w+=\(/.test(arg.parts[0]?.type === 'Literal' ? arg.parts[0].value : '') &&
        nodesIn(arg).some((part) => /Substitution|Expansion/.test(part.type + textOf(part))),
    );
    return isDamaged
      ? rejection('declaration', nameOf(node) ?? '')
      : { ...node, assignments: node.assignments.flatMap(withComputedKeys) };
  }
  const [builtin = '', ...flags] = textOf(first.value)?.split(/,+/) ?? [];
  const options = [...flags.join('').replaceAll(/[-r]/g, ''), ...(/readonly|export/.test(builtin) ? 'g' : '')].map(
    (flag) => `-${flag}`,
  );
  const names = [
    ...assignments.map(({ name, array }) => (array ? `${name}=()` : name)),
    ...(node.name ? [node.name, ...node.args] : []),
  ];
  const declared = command(builtin === 'local' && !options.includes('-A') ? builtin : 'declare', ...options, ...names);
  // A declaration succeeds, whatever its substitutions do.
  const assigned = statement({ ...node, name: null, args: [], assignments: assignments.flatMap(withComputedKeys) });
  const pipelines = [...assigned.pipelines, ...statement(command(':')).pipelines];
  return group([statement(declared), { ...assigned, pipelines, operators: ['||'] }]);
}
