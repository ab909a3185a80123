import { type Answer, type CheckedRequest, HttpError, type Route } from './answer.ts';

interface CompiledRoute {
  readonly route: Route;
  readonly parts: readonly string[];
}

/** Finds routes by method and path. Routes with fewer parameters take precedence. */
export class Router {
  readonly routes: readonly Route[];
  readonly #compiled: readonly CompiledRoute[];

  constructor(routes: readonly Route[]) {
    this.routes = routes;
    this.#compiled = routes
      .map((route) => ({ route, parts: route.path.split('/') }))
      .sort((a, b) => namedParts(a) - namedParts(b));
  }

  /** Returns undefined when no route has this path. Throws {@link HttpError} 405 when only other methods have it. */
  answer(request: CheckedRequest): Answer | Promise<Answer> | undefined {
    const { method, path } = request;
    const parts = path.split('/');
    const found = this.#compiled.filter((route) => isMatch(route.parts, parts));
    if (found.length === 0) return undefined;
    const match = found.find(({ route }) => route.method === (method === 'HEAD' ? 'GET' : method));
    if (match === undefined) throw new HttpError(405, `${method} is not allowed here`);
    const params: Record<string, string> = Object.create(null);
    match.parts.forEach((part, i) => {
      if (part.startsWith(':')) params[part.slice(1)] = decoded(parts[i] ?? '');
    });
    return match.route.handle({ ...request, params });
  }
}

function namedParts({ parts }: CompiledRoute): number {
  return parts.filter((part) => part.startsWith(':')).length;
}

function isMatch(pattern: readonly string[], parts: readonly string[]): boolean {
  return pattern.length === parts.length && pattern.every((part, i) => part.startsWith(':') || part === parts[i]);
}

function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    throw new HttpError(400, `the URL has a segment that cannot be decoded: ${part.slice(0, 100)}`);
  }
}
