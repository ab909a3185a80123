/** Answers a command line that ottla has rejected with the nearest example. Only such an error loads this directory. */
import { safeLine } from '../../common/base/text/escape.ts';
import { localInstances } from '../../instances/instances.ts';
import type { CommandList } from '../framework/command-list.ts';
import { Fit } from './fit.ts';
import { loadTemplates } from './templates.ts';
import { readTypedLine } from './typed-line.ts';

/** A longer line is no guess, and the search would take seconds. */
const MAX_LINE_LENGTH = 1000;

export const nearestCommand: CommandList['nearest'] = async (args, unknown, io) => {
  if (args.join(' ').length > MAX_LINE_LENGTH) return undefined;
  const templates = await loadTemplates(io);
  const line = readTypedLine(args, unknown, templates);
  const instances = localInstances(io.env, { names: line.tokens.map(({ text }) => text) }).map(({ name }) => name);
  const [fit] = templates
    .map((template) => new Fit(template, line, instances))
    .filter(({ isPlausible, score }) => isPlausible && score >= 0)
    .sort((a, b) => Number(b.explainsUnknown) - Number(a.explainsUnknown) || b.score - a.score);
  if (fit === undefined) return undefined;
  // Without the part that ottla does not understand, the line might change more than was meant, or another cluster.
  const isUnsafe =
    fit.dropped.some((flag) => /^(?:-b|--bootstrap-server|--profile)$/.test(flag)) ||
    (fit.template.writes && (fit.dropped.length > 0 || fit.filled.hasDoubtfulValues));
  const text = isUnsafe ? `${fit.template.path} --help` : fit.filled.line(line.rest, io.cwd);
  return { line: safeLine(text), droppedFlags: fit.dropped };
};
