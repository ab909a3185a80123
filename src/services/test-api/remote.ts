/**
 * Dispatches operations to brokers, over HTTP when they run in another process. `http/routes.ts` is the server side.
 */

import type { Diagnosis } from '../../admin/doctor/types.ts';
import type { DiagnosticsSource } from '../../admin/inspect/diagnostics.ts';
import { messageOf } from '../../common/base/errors.ts';
import { parseObject } from '../../common/base/json-object.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { hasReason } from '../../common/network/errors.ts';
import { getJson, type HttpTarget, sendRequest } from '../../http/client.ts';
import type { BrokerOperations } from '../../server/broker/operations.ts';
import type { AsyncOperations, BrokerHandle } from './test-cluster.ts';
import { type BrokerOperationName, fromWire, toWire, wireNameOf } from './wire-names.ts';

/** The path of broker operations: the internal RPCs through which the test API inspects and manipulates a broker. */
export const OPERATIONS_PATH = '/_/steer/';
/** The header with which a cluster's launcher authenticates. */
export const LAUNCHER_KEY_HEADER = 'x-ottla-key';
/** The hidden member of the library's `Broker` that holds its {@link BrokerHandle}, for the setups of test runners. */
export const BROKER_HANDLE = Symbol('ottla.broker-handle');
const OPERATION_TIMEOUT_MS = 60_000;
const DOCTOR_TIMEOUT_MS = 10_000;
/** Short, because a group's status can be computed without the diagnostics of a paused broker. */
const DIAGNOSTICS_TIMEOUT_MS = 2000;

/**
 * The `guarded` operations disrupt clients or expose secrets, and need `--allow-control`. The `open` ones only read,
 * and a `harmless` one does only what any client can cause.
 */
export const OPERATIONS: Readonly<Record<BrokerOperationName, 'open' | 'harmless' | 'guarded'>> = {
  diagnostics: 'open',
  clientProblems: 'open',
  faults: 'open',
  awaitFault: 'open',
  requests: 'open',
  removeDeadMembers: 'harmless',
  addFault: 'guarded',
  failRequests: 'guarded',
  removeFaults: 'guarded',
  resetTestState: 'guarded',
  viewState: 'guarded',
  viewTopic: 'guarded',
  compact: 'guarded',
  applyRetention: 'guarded',
  followLogStart: 'guarded',
  startLogsAt: 'guarded',
  emptyReplicas: 'guarded',
  health: 'guarded',
  groupType: 'guarded',
  rebalance: 'guarded',
  expireMember: 'guarded',
  markMembersStale: 'guarded',
  findSuspectMembers: 'guarded',
  markMembersPolled: 'guarded',
  deleteGroups: 'guarded',
  expireTransaction: 'guarded',
  expireLocks: 'guarded',
};

export const OPERATION_NAMES = Object.keys(OPERATIONS) as BrokerOperationName[];

/** Builds a proxy that passes each operation's name and input to `send`. */
export function createOperationsProxy(
  send: (name: BrokerOperationName, input: never) => Promise<unknown>,
): AsyncOperations {
  return Object.fromEntries(
    OPERATION_NAMES.map((name) => [name, (input: never) => send(name, input)]),
  ) as AsyncOperations;
}

/** Gives a broker in this process the same asynchronous methods. */
export function localOperations(operations: BrokerOperations): AsyncOperations {
  return createOperationsProxy(async (operation, input) => Reflect.apply(operations[operation], operations, [input]));
}

/** Queries brokers for their diagnostics. Skips a broker that is down, too old, or denies access. */
export function diagnosticsSourceOf(
  brokers: readonly Pick<BrokerHandle, 'operations'>[],
  onMissing: (error: unknown) => [] = () => [],
): DiagnosticsSource {
  return async (query) =>
    (await Promise.all(brokers.map(({ operations }) => operations.diagnostics(query).catch(onMissing)))).flat();
}

/** Parses the error response of `/ottla/v1` or of an operation. */
export function parseErrorResponse(body: string): KafkaError {
  const { errorName = 'UNKNOWN_SERVER_ERROR', message, error, outcome } = parseObject(body) ?? {};
  const failure = new KafkaError(String(errorName), String(message ?? error ?? body.trim()));
  return outcome === undefined ? failure : Object.assign(failure, { outcome });
}

/** The process that an operation goes to. */
interface OperationEndpoint {
  /** Its name in an error. */
  readonly name: string;
  readonly target: HttpTarget;
  readonly key: string;
  readonly timeoutMs: number;
}

/** Runs an operation in another process; `path` is its name, with a query if it needs one. Throws KafkaError. */
export async function sendOperation(
  endpoint: OperationEndpoint,
  path: string,
  input: unknown,
  isReadOnly = false,
): Promise<unknown> {
  const { name, target, key, timeoutMs } = endpoint;
  const body = Buffer.from(JSON.stringify({ input }));
  const call = {
    method: 'POST',
    path: OPERATIONS_PATH + path,
    headers: { [LAUNCHER_KEY_HEADER]: key },
    body,
    timeoutMs,
  };
  const response = await sendRequest(target, { ...call, isReadOnly }).catch((error) => {
    if (hasReason(error, 'read-only')) throw error;
    const failure = new KafkaError('BROKER_NOT_AVAILABLE', `${name} does not respond over HTTP: ${messageOf(error)}`);
    throw Object.assign(failure, { cause: error });
  });
  if (response.status !== 200) throw parseErrorResponse(response.body);
  return parseObject(response.body)?.['output'];
}

/** @param key the key of the cluster's launcher, which may run guarded operations even on persistent brokers */
export function remoteBroker(id: number, resolveEndpoint: () => Promise<HttpTarget>, key = ''): BrokerHandle {
  const send = async (operation: BrokerOperationName, input: unknown): Promise<unknown> => {
    const isQuery = operation === 'diagnostics' || (input as { isDryRun?: boolean } | undefined)?.isDryRun === true;
    const timeoutMs = isQuery ? DIAGNOSTICS_TIMEOUT_MS : OPERATION_TIMEOUT_MS;
    const endpoint = { name: `broker ${id}`, target: await resolveEndpoint(), key, timeoutMs };
    const isReadOnly = isQuery || OPERATIONS[operation] === 'open';
    const output = await sendOperation(endpoint, wireNameOf(operation), toWire(operation, 'input', input), isReadOnly);
    return fromWire(operation, 'output', output);
  };
  return {
    id,
    operations: createOperationsProxy(send),
    async findings() {
      const { json } = await getJson(await resolveEndpoint(), '/_/doctor?now&own', DOCTOR_TIMEOUT_MS);
      if (json === undefined)
        throw new KafkaError('BROKER_NOT_AVAILABLE', `the doctor of broker ${id} does not respond`);
      return (json as Diagnosis).findings;
    },
  };
}
