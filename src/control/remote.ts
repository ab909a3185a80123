/** Carries orders to brokers. Those for other processes travel by HTTP; `http/routes.ts` is the other end. */
import { messageOf } from '../base/errors.ts';
import { parseObject } from '../base/json-object.ts';
import { KafkaError } from '../base/kafka-error.ts';
import type { BrokerSteering } from '../broker/steering.ts';
import type { Diagnosis } from '../doctor/types.ts';
import { getJson, type HttpTarget, sendRequest } from '../http/client.ts';
import type { AccountSource } from '../inspect/accounts.ts';
import type { SteeredBroker, Steering } from './target.ts';

export const STEERING_PATH = '/_/steer/';
/** The header with which the process that owns a cluster proves itself. */
export const KEY_HEADER = 'x-ottla-key';
/** The hidden member of the library's `Broker` that holds its {@link SteeredBroker}, for the setups of test runners. */
export const STEERED = Symbol('ottla.steered');
const ORDER_TIMEOUT_MS = 60_000;
const DOCTOR_TIMEOUT_MS = 10_000;
/** A verdict does without the account of a frozen broker. */
const ACCOUNT_TIMEOUT_MS = 2000;

/** All operations of a broker. One that disturbs clients or shows secrets is guarded by `--allow-control`. */
export const OPERATIONS: Readonly<Record<keyof BrokerSteering, 'open' | 'guarded'>> = {
  account: 'open',
  clientProblems: 'open',
  faults: 'open',
  awaitFault: 'open',
  requests: 'open',
  addFault: 'guarded',
  failRequests: 'guarded',
  removeFaults: 'guarded',
  forget: 'guarded',
  viewState: 'guarded',
  viewTopic: 'guarded',
  compact: 'guarded',
  applyRetention: 'guarded',
  followLogStart: 'guarded',
  startLogsAt: 'guarded',
  groupType: 'guarded',
  rebalance: 'guarded',
  expireMember: 'guarded',
  letMembersYield: 'guarded',
  deleteGroups: 'guarded',
  expireTransaction: 'guarded',
  expireLocks: 'guarded',
};

/** Makes the methods of a broker from a function that carries the name of an operation and its input. */
export function steeringBy(send: (name: keyof BrokerSteering, input: never) => Promise<unknown>): Steering {
  const names = Object.keys(OPERATIONS) as (keyof BrokerSteering)[];
  return Object.fromEntries(names.map((name) => [name, (input: never) => send(name, input)])) as Steering;
}

/** Gives a broker in this process the same asynchronous methods. */
export function localSteering(steering: BrokerSteering): Steering {
  return steeringBy(async (order, input) => Reflect.apply(steering[order as keyof BrokerSteering], steering, [input]));
}

/** Asks brokers for their accounts. One that is down, is older, or does not let the user see them is left out. */
export function accountsOf(brokers: readonly Pick<SteeredBroker, 'steering'>[]): AccountSource {
  return async (question) =>
    (await Promise.all(brokers.map(({ steering }) => steering.account(question).catch(() => [])))).flat();
}

/** The error in an answer of `/ottla/v1` or of an order. */
export function errorIn(body: string): KafkaError {
  const { errorName = 'UNKNOWN_SERVER_ERROR', message, error } = parseObject(body) ?? {};
  return new KafkaError(String(errorName), String(message ?? error ?? body.trim()));
}

/** The process that an operation goes to. */
interface Receiver {
  /** Its name in an error. */
  readonly name: string;
  readonly target: HttpTarget;
  readonly key: string;
  readonly timeoutMs: number;
}

/** Runs an operation in another process; `path` is its name, with a query if it needs one. Throws KafkaError. */
export async function sendOperation(receiver: Receiver, path: string, input: unknown): Promise<unknown> {
  const { name, target, key, timeoutMs } = receiver;
  const body = Buffer.from(JSON.stringify({ input }));
  const call = { method: 'POST', path: STEERING_PATH + path, headers: { [KEY_HEADER]: key }, body, timeoutMs };
  const response = await sendRequest(target, call).catch((error) => {
    throw new KafkaError('BROKER_NOT_AVAILABLE', `${name} does not answer by HTTP: ${messageOf(error)}`);
  });
  if (response.status !== 200) throw errorIn(response.body);
  return parseObject(response.body)?.['output'];
}

/** @param key the key of the cluster's launcher, which may run guarded operations although the data is kept */
export function remoteBroker(id: number, reach: () => Promise<HttpTarget>, key = ''): SteeredBroker {
  const send = async (operation: string, input: unknown): Promise<unknown> => {
    const timeoutMs = operation === 'account' ? ACCOUNT_TIMEOUT_MS : ORDER_TIMEOUT_MS;
    return sendOperation({ name: `broker ${id}`, target: await reach(), key, timeoutMs }, operation, input);
  };
  return {
    id,
    steering: steeringBy(send),
    async findings() {
      const { json } = await getJson(await reach(), '/_/doctor?now&own', DOCTOR_TIMEOUT_MS);
      return (json as Diagnosis | undefined)?.findings ?? [];
    },
  };
}
