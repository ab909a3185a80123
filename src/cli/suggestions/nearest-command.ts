/** Answers a command line that ottla has rejected with the nearest example. Only such an error loads this directory. */
import { safeLine } from '../../common/base/text/escape.ts';
import { localInstances } from '../../instances/instances.ts';
import type { CommandList } from '../framework/command-list.ts';
import { Fit } from './fit.ts';
import { loadTemplates } from './templates.ts';
import { readTypedLine } from './typed-line.ts';
import { kindOf } from './values.ts';

/** A template with a lower score leaves too much of the typed line unexplained. */
const MIN_SCORE = 0;

/** False when the line lacks something without which it might change more than was meant, or another cluster. */
function isSafeToPaste({ template: { writes, deletes }, dropped, filled }: Fit): boolean {
  const mayNameCluster = dropped.some(
    ({ value }) => value !== undefined && !/^(?:number|duration)$/.test(kindOf(value)),
  );
  return !(deletes && dropped.length > 0) && !(writes && (mayNameCluster || filled.hasUnusedValues));
}

export const nearestCommand: CommandList['nearest'] = async (args, unknown, io) => {
  const templates = await loadTemplates(io);
  const line = readTypedLine(args, unknown, templates);
  const instances = localInstances(io.env, { names: line.tokens.map(({ text }) => text) }).map(({ name }) => name);
  const [fit] = templates
    .map((template) => new Fit(template, line, instances))
    .filter(({ isPlausible, score }) => isPlausible && score >= MIN_SCORE)
    .sort((a, b) => Number(b.explainsUnknown) - Number(a.explainsUnknown) || b.score - a.score);
  if (fit === undefined) return undefined;
  const text = isSafeToPaste(fit) ? fit.filled.line(line.rest) : `${fit.template.path} --help`;
  return { line: safeLine(text), droppedFlags: fit.dropped.map(({ flag }) => flag) };
};
