/** The HTTP routes of the test API: one per call, and one for inter-process broker operations. */

import { isSecretProperty } from '../../../common/base/text/secret-names.ts';
import { credentialsOf } from '../../../http/authenticator.ts';
import { HttpError, type Route, type RouteRequest, TEST_API_PATH } from '../../../http/route.ts';
import type { TestApiPermission } from '../../../local/cluster/test-api-permission.ts';
import type { BrokerOperations } from '../../../server/broker/operations.ts';
import { invokeCall, type TestApiCall } from '../call.ts';
import { CALLS } from '../calls.ts';
import { OPERATION_NAMES, OPERATIONS, OPERATIONS_PATH } from '../remote.ts';
import { uploadRoute } from '../seeds/upload-route.ts';
import { TestApiSession } from '../session.ts';
import type { TestCluster } from '../test-cluster.ts';
import { fromWire, toWire, wireNameOf } from '../wire-names.ts';
import { toHttpResult } from './errors.ts';
import { inputOf } from './input.ts';
import { openApi } from './openapi.ts';
import { checkPermission } from './permission.ts';

export interface TestApiRoutesOptions {
  targetOf(request: RouteRequest): TestCluster;
  permission(): TestApiPermission;
}

/** Hides every password except the one that the caller sent. */
function withCallerCredentials(target: TestCluster, { headers }: RouteRequest): TestCluster {
  const credentials = credentialsOf(headers.authorization ?? '');
  const users =
    credentials !== undefined && 'user' in credentials
      ? [{ name: credentials.user, password: credentials.password }]
      : [];
  const { external } = target;
  const visibleProperties = [...(external?.properties ?? [])].filter(
    ([name]) =>
      !isSecretProperty(name) || (name === 'sasl.jaas.config' && target.connectionInfo().access.users.length > 0),
  );
  return {
    ...target,
    external: external && { ...external, properties: new Map(visibleProperties) },
    connectionInfo() {
      const { bootstrapServers, access } = target.connectionInfo();
      return { bootstrapServers, access: access.users.length === 0 ? access : { ...access, users } };
    },
  };
}

export function testApiRoutes({ targetOf, permission }: TestApiRoutesOptions): Route[] {
  const run = async (name: string, call: TestApiCall, request: RouteRequest): Promise<unknown> => {
    if (call.isDisruptive) checkPermission(permission(), request, name);
    const session = new TestApiSession(withCallerCredentials(targetOf(request), request));
    // Cancel any wait when the HTTP client disconnects.
    request.onClose(session.end);
    return invokeCall(name, call, session, await inputOf(call, request));
  };
  const routes = Object.entries<TestApiCall>(CALLS).map(
    ([name, call]): Route => ({
      method: call.method,
      path: TEST_API_PATH + call.path,
      handle: (request) => toHttpResult(() => run(name, call, request)),
    }),
  );
  const description = { method: 'GET', path: `${TEST_API_PATH}/openapi.json` } as const;
  return [
    ...routes,
    uploadRoute(targetOf),
    { ...description, handle: () => ({ json: openApi(TEST_API_PATH, CALLS) }) },
  ];
}

/**
 * The route at which a process runs operations for other processes; `remote.ts` sends them. `operationsFor` rejects the request, or
 * returns the object whose methods are the operations.
 */
export function operationRoute(operationsFor: (name: string, request: RouteRequest) => Promise<object>): Route {
  const run = async (name: string, request: RouteRequest): Promise<unknown> => {
    const operations = new Map(Object.entries(await operationsFor(name, request)));
    const operation = operations.get(name);
    if (operation === undefined) throw new HttpError(404, `there is no operation ${name.slice(0, 100)}`);
    return { output: await operation((await request.json())['input']) };
  };
  return {
    method: 'POST',
    path: `${OPERATIONS_PATH}:operation`,
    handle: (request) => toHttpResult(() => run(request.params['operation'] ?? '', request)),
  };
}

export function brokerOperationRoute(operations: BrokerOperations, permission: () => TestApiPermission): Route {
  return operationRoute(async (wireName, request) => {
    const name = OPERATION_NAMES.find((operation) => wireNameOf(operation) === wireName);
    if (name === undefined || OPERATIONS[name] === 'guarded') checkPermission(permission(), request, wireName);
    if (name === undefined) return {};
    return {
      [wireName]: async (input: unknown) =>
        toWire(name, 'output', await Reflect.apply(operations[name], operations, [fromWire(name, 'input', input)])),
    };
  });
}
