/**
 * just-bash buffers all streams, and does not tell a program where they lead. So each command in a pipe or under a
 * redirection gets variables that say it. Functions and nested shells inherit them, as they would inherit descriptors.
 */
import type { Result, Route, Routes, Variables } from '../call.ts';
import { PLAIN_BUILTINS, PRIVATE_PREFIX } from './prelude.ts';
import {
  type Assignment,
  assignment,
  group,
  literal,
  mapChildren,
  type Node,
  nameOf,
  type Redirection,
  statement,
  textOf,
  variable,
  word,
} from './tree.ts';

const STREAMS = ['stdin', 'stdout', 'stderr'] as const;
/** Here the name of a stream means whatever route the caller has for it. */
const INHERITED: Routes = { stdin: 'stdin', stdout: 'stdout', stderr: 'stderr' };
/** Only the variables have this route. A program sees it as `pipe`. */
const SUBSTITUTION = 'substitution' as Route;

const variableOf = (stream: string): string => `${PRIVATE_PREFIX}_${stream}`;

export function routeVariables(routes: Routes): Variables {
  return Object.fromEntries(STREAMS.map((stream) => [variableOf(stream), routes[stream]]));
}

/** The commands of `find -exec` have no such variables. */
export function routesIn(variables: ReadonlyMap<string, string>): Routes {
  const routeOf = (stream: string): Route =>
    (variables.get(variableOf(stream))?.replace(SUBSTITUTION, '') || 'pipe') as Route;
  return { stdin: routeOf('stdin'), stdout: routeOf('stdout'), stderr: routeOf('stderr') };
}

/** bash drops the NUL bytes in `$(…)`. */
export function asSubstituted(result: Result, variables: ReadonlyMap<string, string>): Result {
  if (variables.get(variableOf('stdout')) !== SUBSTITUTION || !result.stdout?.includes('\0')) return result;
  return { ...result, stdout: Buffer.from(Buffer.from(result.stdout).filter((byte) => byte !== 0)) };
}

function redirected(routes: Routes, { fd, fdVariable, operator, target }: Redirection): Routes {
  const text = textOf(target) ?? '';
  const isCopy = operator.endsWith('&') && /^[\d-]+$/.test(text);
  const source = isCopy ? STREAMS[Number(text)] : STREAMS.find((stream) => text === `/dev/${stream}`);
  const route = source ? routes[source] : text === '/dev/null' ? 'null' : 'file';
  if (operator.startsWith('&') || (operator === '>&' && !isCopy && fd === null))
    return { ...routes, stdout: route, stderr: route };
  const stream = STREAMS[fd ?? (operator.startsWith('<') ? 0 : 1)];
  return stream === undefined || fdVariable ? routes : { ...routes, [stream]: route };
}

/** Copies come first, because they mean the caller's routes. */
function assignmentsOf(routes: Routes): Assignment[] {
  const isCopy = (stream: keyof Routes): boolean => routes[stream] in INHERITED;
  return STREAMS.filter((stream) => routes[stream] !== stream)
    .sort((one, other) => Number(isCopy(other)) - Number(isCopy(one)))
    .map((stream) =>
      assignment(
        variableOf(stream),
        isCopy(stream) ? word(variable(variableOf(routes[stream]))) : literal(routes[stream]),
      ),
    );
}

export function withRoutes(node: Node, outer = INHERITED): Node {
  const below = <T extends Node>(parent: T, routes: Routes): T =>
    mapChildren(parent, (child) => withRoutes(child, routes));
  const start = node.type === 'FunctionDef' ? INHERITED : outer;
  const routes = 'redirections' in node ? node.redirections.reduce(redirected, start) : outer;
  switch (node.type) {
    case 'CommandSubstitution':
      return below(node, { ...outer, stdout: SUBSTITUTION });
    case 'ProcessSubstitution':
      return below(node, { ...outer, [node.direction === 'input' ? 'stdout' : 'stdin']: 'pipe' });
    case 'Pipeline':
      return mapChildren(node, (child) => {
        const i = (node.commands as Node[]).indexOf(child);
        return withRoutes(child, {
          stdin: i > 0 ? 'pipe' : outer.stdin,
          stdout: i < node.commands.length - 1 ? 'pipe' : outer.stdout,
          stderr: node.pipeStderr?.[i] ? 'pipe' : outer.stderr,
        });
      });
    case 'SimpleCommand': {
      const simple = below(node, outer);
      const assignments = assignmentsOf(routes);
      if (assignments.length === 0 || node.name === null || PLAIN_BUILTINS.includes(nameOf(node) ?? '')) return simple;
      if (nameOf(node) === 'exec')
        return group([simple, { ...simple, name: null, assignments, redirections: [] }].map(statement));
      return { ...simple, assignments: [...simple.assignments, ...assignments] };
    }
    default:
      return below(node, routes);
  }
}
