import { badRequest, missingFeature, notSupported, unknownRoute, wrongMethod } from '../errors.ts';
import { FORMAT_TYPES } from '../store/parsed-schemas.ts';
import { DEFAULT_CONTEXT } from '../subject-names.ts';
import type { RegistryRequest, RestCall, RouteMatch, WriteResult } from './call.ts';
import * as lookups from './lookups.ts';
import { checkCompatibility, register } from './registration.ts';
import { deleteSubject, deleteVersion, versionToDelete } from './removal.ts';
import * as settings from './settings.ts';

/** A route that only reads. Its result is the body of the response. */
export interface ReadRoute {
  readonly read: (call: RestCall) => unknown;
  /** True when the response never changes, so that a node may serve it without having caught up. */
  readonly isImmutable?: boolean;
}

/** A route that writes. It runs only on the leader; `prepareWrite` computes the records to append and the response. */
export interface WriteRoute {
  readonly prepareWrite: (call: RestCall) => WriteResult | Promise<WriteResult>;
  /**
   * Resolves the last path segment to a fixed value. A request is retried when its outcome is unknown, and `latest`
   * would then name another version.
   */
  readonly resolveVersion?: (call: RestCall) => string;
}

export type RegistryRoute = ReadRoute | WriteRoute;

/** The version of Confluent's registry whose requests and responses these routes have. */
const API_VERSION = '8.1.0';

const CONFIG_ROUTES = {
  GET: { read: settings.getConfig },
  PUT: { prepareWrite: settings.putConfig },
  DELETE: { prepareWrite: settings.deleteConfig },
};
const MODE_ROUTES = {
  GET: { read: settings.getMode },
  PUT: { prepareWrite: settings.putMode },
  DELETE: { prepareWrite: settings.deleteMode },
};

/** The routes by path and method. A part of a path in braces is a parameter. */
export const ROUTES: Readonly<Record<string, Readonly<Record<string, RegistryRoute>>>> = {
  '/': { GET: { read: () => ({}) } },
  '/subjects': { GET: { read: lookups.listSubjects } },
  '/subjects/{subject}': { POST: { read: lookups.findSchema }, DELETE: { prepareWrite: deleteSubject } },
  '/subjects/{subject}/metadata': { GET: { read: lookups.findByMetadata } },
  '/subjects/{subject}/versions': { GET: { read: lookups.listVersions }, POST: { prepareWrite: register } },
  '/subjects/{subject}/versions/{version}': {
    GET: { read: lookups.getVersion },
    DELETE: { prepareWrite: deleteVersion, resolveVersion: (call) => String(versionToDelete(call).version) },
  },
  '/subjects/{subject}/versions/{version}/schema': { GET: { read: lookups.getVersionText } },
  '/subjects/{subject}/versions/{version}/referencedby': { GET: { read: lookups.listReferencedBy } },
  '/schemas': { GET: { read: lookups.listSchemas } },
  '/schemas/types': { GET: { read: () => FORMAT_TYPES } },
  '/schemas/ids/{id}': { GET: { read: lookups.getById, isImmutable: true } },
  '/schemas/ids/{id}/schema': { GET: { read: lookups.getTextById, isImmutable: true } },
  '/schemas/ids/{id}/subjects': { GET: { read: lookups.listSubjectsOfId } },
  '/schemas/ids/{id}/versions': { GET: { read: lookups.listVersionsOfId } },
  '/schemas/guids/{guid}': { GET: { read: lookups.getByGuid, isImmutable: true } },
  '/schemas/guids/{guid}/ids': { GET: { read: lookups.listIdsOfGuid } },
  '/compatibility/subjects/{subject}/versions': {
    POST: { read: (call) => checkCompatibility(call, call.state.versions(call.subject, false)) },
  },
  '/compatibility/subjects/{subject}/versions/{version}': { POST: { read: compareWithVersion } },
  '/config': CONFIG_ROUTES,
  '/config/{subject}': CONFIG_ROUTES,
  '/mode': MODE_ROUTES,
  '/mode/{subject}': MODE_ROUTES,
  '/contexts': { GET: { read: settings.listContexts } },
  // Serializers ask here whether a topic has a subject of another name. Without one they use the name of the topic.
  '/associations/resources/{namespace}/{name}': { GET: { read: () => [] } },
  '/associations/resources/{id}': { GET: { read: () => [] } },
  '/associations/subjects/{subject}': { GET: { read: () => [] } },
  '/v1/metadata/id': { GET: { read: clusterIds } },
  '/v1/metadata/version': { GET: { read: () => ({ version: API_VERSION, commitId: 'ottla' }) } },
};

/** The paths of Confluent's registry that this one does not have. */
const UNSUPPORTED_FEATURES: readonly (readonly [RegExp, string])[] = [
  [/^exporters(?:\/|$)/, 'exporters'],
  [/^dek-registry(?:\/|$)/, 'keys for the encryption of fields'],
  [/^associations/, 'associations'],
  [/^subjects\/[^/]+\/versions\/[^/]+\/tags$/, 'changes of tags'],
];
const NO_ASSOCIATIONS = 'It has no associations';
/** The parameters of `/schemas` and `/subjects` that would have no effect. */
const UNSUPPORTED_PARAMETERS: Readonly<Record<string, string>> = {
  findTags: 'Read the tags from the schema',
  resourceType: NO_ASSOCIATIONS,
  associationType: NO_ASSOCIATIONS,
  lifecycle: NO_ASSOCIATIONS,
};
export const CONTEXT_ROUTES: Readonly<Record<string, RegistryRoute>> = {
  DELETE: { prepareWrite: settings.deleteContext },
};

function compareWithVersion(call: RestCall): Promise<unknown> {
  const isFirst = call.version === -1 && call.state.versions(call.subject, false).length === 0;
  return checkCompatibility(call, isFirst ? [] : [lookups.findVersion(call, false, [call.subject])]);
}

function clusterIds({ clusterId }: RestCall): unknown {
  const clusters = { 'kafka-cluster': clusterId, 'schema-registry-cluster': 'schema-registry' };
  return { scope: { path: [], clusters }, id: '' };
}

interface Pattern {
  readonly parts: readonly string[];
  readonly methods: Readonly<Record<string, RegistryRoute>>;
}

const isParameter = (part: string): boolean => part.startsWith('{');

const PATTERNS: readonly Pattern[] = Object.entries(ROUTES).map(([path, methods]) => ({
  parts: pathSegments(path),
  methods,
}));

function pathSegments(path: string): string[] {
  const parts = path.split('/').slice(1);
  if (parts.at(-1) === '') parts.pop();
  return parts;
}

/** Finds the route of a request and the parameters in its path. Throws RegistryError. */
export function findRoute({ method, path, query }: RegistryRequest): RouteMatch & { readonly route: RegistryRoute } {
  const all = pathSegments(path);
  const contextName = all[0] === 'contexts' ? all[1] : undefined;
  const parts = contextName === undefined ? all : all.slice(2);
  const pattern =
    contextName !== undefined && parts.length === 0 && method === 'DELETE'
      ? { parts, methods: CONTEXT_ROUTES }
      : PATTERNS.find((candidate) => {
          return (
            candidate.parts.length === parts.length &&
            candidate.parts.every((part, i) => isParameter(part) || part === parts[i])
          );
        });
  const name = method === 'HEAD' ? 'GET' : method;
  const route = pattern !== undefined && Object.hasOwn(pattern.methods, name) ? pattern.methods[name] : undefined;
  if (pattern === undefined || route === undefined) {
    const feature = UNSUPPORTED_FEATURES.find(([start]) => start.test(parts.join('/')))?.[1];
    throw feature !== undefined ? missingFeature(feature) : pattern === undefined ? unknownRoute() : wrongMethod();
  }
  if (parts[0] !== 'associations') checkParameters(query);
  const parameters = parts.filter((_, i) => isParameter(pattern.parts[i] ?? '')).map(decode);
  return {
    route,
    parameters,
    context: contextName === undefined ? DEFAULT_CONTEXT : parseContextName(decode(contextName)),
  };
}

function checkParameters(query: URLSearchParams): void {
  for (const [name, hint] of Object.entries(UNSUPPORTED_PARAMETERS))
    if (query.get(name)) throw notSupported(name, hint);
  if (query.get('format')?.toLowerCase() === 'ignore_extensions') {
    throw notSupported('format=ignore_extensions', 'Its formats are resolved for Avro and serialized for Protobuf');
  }
}

/** A path can name the context `.staging` also as `staging` or `:.staging:`. */
function parseContextName(text: string): string {
  const name = text.replace(/^:|:$/g, '');
  if (name.includes(':')) throw badRequest(`The name of a context cannot have a colon: ${name}`);
  return name.startsWith('.') ? name : `.${name}`;
}

function decode(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    throw badRequest(`The path has a wrong percent sign: ${part}`);
  }
}
