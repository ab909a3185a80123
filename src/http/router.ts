import { type CheckedRequest, HttpError, type HttpResult, type Route } from './route.ts';

interface CompiledRoute {
  readonly route: Route;
  readonly segments: readonly string[];
}

/** Finds routes by method and path. Routes with fewer parameters take precedence. */
export class Router {
  readonly routes: readonly Route[];
  readonly #compiled: readonly CompiledRoute[];

  constructor(routes: readonly Route[]) {
    this.routes = routes;
    this.#compiled = routes
      .map((route) => ({ route, segments: route.path.split('/') }))
      .sort((a, b) => paramCount(a) - paramCount(b));
  }

  /** Returns undefined when no route has this path. Throws {@link HttpError} 405 when only other methods have it. */
  handle(request: CheckedRequest): HttpResult | Promise<HttpResult> | undefined {
    const { method, path } = request;
    const segments = path.split('/');
    const found = this.#compiled.filter((route) => isMatch(route.segments, segments));
    if (found.length === 0) return undefined;
    const match = found.find(({ route }) => route.method === (method === 'HEAD' ? 'GET' : method));
    if (match === undefined) throw new HttpError(405, `${method} is not allowed here`);
    const params: Record<string, string> = Object.create(null);
    match.segments.forEach((segment, i) => {
      if (segment.startsWith(':')) params[segment.slice(1)] = decodeSegment(segments[i] ?? '');
    });
    return match.route.handle({ ...request, params });
  }
}

function paramCount({ segments }: CompiledRoute): number {
  return segments.filter((segment) => segment.startsWith(':')).length;
}

function isMatch(pattern: readonly string[], segments: readonly string[]): boolean {
  return (
    pattern.length === segments.length &&
    pattern.every((segment, i) => segment.startsWith(':') || segment === segments[i])
  );
}

function decodeSegment(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    throw new HttpError(400, `the URL has a segment that cannot be decoded: ${segment.slice(0, 100)}`);
  }
}
