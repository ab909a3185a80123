/** The HTTP routes of the test API: one per call, and one for inter-process broker operations. */

import { isSecretProperty } from '../../base/text/secret-names.ts';
import type { BrokerOperations } from '../../broker/operations.ts';
import type { ControlPermission } from '../../cluster/control-permission.ts';
import { CONTROL_PATH, HttpError, type Route, type RouteRequest } from '../../http/answer.ts';
import { credentialsOf } from '../../http/logins.ts';
import { type Call, invoke } from '../call.ts';
import { CALLS } from '../calls.ts';
import { OPERATIONS, OPERATIONS_PATH } from '../remote.ts';
import { uploadRoute } from '../seeds/upload-route.ts';
import { Session } from '../session.ts';
import type { Target } from '../target.ts';
import { answerOf } from './errors.ts';
import { inputOf } from './input.ts';
import { openApi } from './openapi.ts';
import { checkPermission } from './permission.ts';

export interface ControlRoutesOptions {
  targetOf(request: RouteRequest): Target;
  permission(): ControlPermission;
}

/** Hides every password except the one that the caller sent. */
function withOwnLogin(target: Target, { headers }: RouteRequest): Target {
  const given = credentialsOf(headers.authorization ?? '');
  const users = given !== undefined && 'user' in given ? [{ name: given.user, password: given.password }] : [];
  const { use } = target;
  const shown = [...(use?.properties ?? [])].filter(
    ([name]) => !isSecretProperty(name) || (name === 'sasl.jaas.config' && target.forClients().access.users.length > 0),
  );
  return {
    ...target,
    use: use && { ...use, properties: new Map(shown) },
    forClients() {
      const { bootstrapServers, access } = target.forClients();
      return { bootstrapServers, access: access.users.length === 0 ? access : { ...access, users } };
    },
  };
}

export function controlRoutes({ targetOf, permission }: ControlRoutesOptions): Route[] {
  const run = async (name: string, call: Call, request: RouteRequest): Promise<unknown> => {
    if (call.disturbs) checkPermission(permission(), request, name);
    const session = new Session(withOwnLogin(targetOf(request), request));
    // Cancel any wait when the HTTP client disconnects.
    request.onClose(session.end);
    return invoke(name, call, session, await inputOf(call, request));
  };
  const routes = Object.entries<Call>(CALLS).map(
    ([name, call]): Route => ({
      method: call.method,
      path: CONTROL_PATH + call.path,
      handle: (request) => answerOf(() => run(name, call, request)),
    }),
  );
  const description = { method: 'GET', path: `${CONTROL_PATH}/openapi.json` } as const;
  return [...routes, uploadRoute(targetOf), { ...description, handle: () => ({ json: openApi(CONTROL_PATH, CALLS) }) }];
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
    handle: (request) => answerOf(() => run(request.params['operation'] ?? '', request)),
  };
}

export function brokerOperationRoute(operations: BrokerOperations, permission: () => ControlPermission): Route {
  return operationRoute(async (name, request) => {
    if (OPERATIONS[name as keyof BrokerOperations] !== 'open') checkPermission(permission(), request, name);
    return operations;
  });
}
