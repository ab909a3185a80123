/** `up` produces no records, so an init script need not compute thousands of them. */
import { toolNameOf } from '../tools.ts';
import { command, type Node, nameOf, nodesIn, statement, textOf } from './tree.ts';

export const isProducer = (node: Node | undefined): boolean =>
  toolNameOf(nameOf(node) ?? '') === 'kafka-console-producer';

/** True for a node that calls no other tool and writes no file. */
function onlyPrints(node: Node): boolean {
  const redirections = 'redirections' in node ? node.redirections : [];
  if (
    redirections.some(
      ({ operator, target }) => operator.includes('>') && !/^(?:[12]|\/dev\/null)$/.test(textOf(target) ?? ''),
    )
  )
    return false;
  if (node.type !== 'SimpleCommand' || node.name === null) return true;
  return isProducer(node) || /^(?:echo|printf|seq|date|sleep|cat|true|\[)$/.test(nameOf(node) ?? '');
}

export function withoutSampleData(node: Node): Node {
  if (node.type === 'Pipeline' && isProducer(node.commands.at(-1)) && nodesIn(node).every(onlyPrints))
    return { ...node, commands: node.commands.slice(-1), pipeStderr: [] };
  if (node.type !== 'For' || !onlyPrints(node)) return node;
  const body = nodesIn(node.body);
  const onlyProduces =
    body.some(isProducer) && body.every((each) => onlyPrints(each) && !/^(?:Assignment|Arith)/.test(each.type));
  return onlyProduces ? { ...node, body: [...node.body, statement(command('break'))] } : node;
}
