/** Makes a script report the values in its conditions, so that ottla notices a decision about an unknown one. */
import { createHash } from 'node:crypto';
import { HOOK_PATH } from './prelude.ts';
import {
  assignment,
  command,
  group,
  type Node,
  nameOf,
  nodesIn,
  outputOf,
  quoted,
  statement,
  type Template,
  variable,
  type Word,
  word,
} from './tree.ts';

const STATUS = word({ type: 'ParameterExpansion', parameter: '?', operation: null });

/** The values of the variables below a node. */
export function valuesIn(root: object): Word[] {
  const names = nodesIn(root).flatMap((node) =>
    node.type === 'ParameterExpansion' ? node.parameter : node.type === 'ArithVariable' ? node.name : [],
  );
  return [...new Set(names)].filter((name) => /^\w+$/.test(name)).map((name) => quoted(variable(name)));
}

const idOf = (node: Node): string => createHash('sha256').update(JSON.stringify(node)).digest('hex');

const keepingStatus = (...words: (Word | string)[]) => ({
  ...command(HOOK_PATH, ...words),
  assignments: [assignment('__ottla_keep', STATUS)],
});

export function withConditionProbes(node: Node, template: Template): Node {
  if (node.type === 'Case') {
    const id = idOf(node);
    const pattern = word(outputOf(keepingStatus('pattern', id, ...valuesIn(node.word))));
    return {
      ...node,
      word: word(outputOf(keepingStatus('condition', id)), ...node.word.parts),
      items: node.items.map((item, i) => (i === 0 ? { ...item, patterns: [pattern, ...item.patterns] } : item)),
    };
  }
  // The tests in probes have no line.
  const isTest = node.type === 'SimpleCommand' && /^(?:\[|test)$/.test(nameOf(node) ?? '') && node.line !== undefined;
  if (!isTest && node.type !== 'ConditionalCommand' && node.type !== 'ArithmeticCommand') return node;
  // A probe would reset it.
  if (JSON.stringify(node).includes('PIPESTATUS')) return node;
  const id = idOf(node);
  const holes = {
    START: [statement(keepingStatus('condition', id))],
    TEST: [statement(node)],
    END: [statement(command(HOOK_PATH, 'decide', id, STATUS, ...valuesIn(node)))],
  };
  return group(template('if START; TEST; then END; else END; fi', holes));
}
