/** Carries orders to brokers. Those for other processes travel by HTTP; `http/routes.ts` is the other end. */
import { messageOf } from '../base/errors.ts';
import { parseObject } from '../base/json-object.ts';
import { KafkaError } from '../base/kafka-error.ts';
import type { BrokerSteering } from '../broker/steering.ts';
import type { Diagnosis } from '../doctor/types.ts';
import type { HttpTarget } from '../http/client.ts';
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

/** Makes a {@link Steering} from a function that carries an order and its input, both as JSON. */
export function steeringBy(send: (order: string, input: unknown) => Promise<unknown>): Steering {
  // `await` looks for a member `then`.
  const get = (_: object, order: string) => (order === 'then' ? undefined : (input: unknown) => send(order, input));
  return new Proxy({}, { get }) as Steering;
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

/** @param key the key of the cluster's owner, who may steer it although its data is kept */
export function remoteBroker(id: number, reach: () => Promise<HttpTarget>, key = ''): SteeredBroker {
  const send = async (order: string, input: unknown): Promise<unknown> => {
    const { sendRequest } = await import('../http/client.ts');
    const body = Buffer.from(JSON.stringify({ input }));
    const call = { method: 'POST', path: STEERING_PATH + order, headers: { [KEY_HEADER]: key }, body };
    const timeoutMs = order === 'account' ? ACCOUNT_TIMEOUT_MS : ORDER_TIMEOUT_MS;
    const response = await sendRequest(await reach(), { ...call, timeoutMs }).catch((error) => {
      throw new KafkaError('BROKER_NOT_AVAILABLE', `broker ${id} does not answer by HTTP: ${messageOf(error)}`);
    });
    if (response.status !== 200) throw errorIn(response.body);
    return parseObject(response.body)?.['output'];
  };
  return {
    id,
    steering: steeringBy(send),
    async findings() {
      const { getJson } = await import('../http/client.ts');
      const { json } = await getJson(await reach(), '/_/doctor?now&own', DOCTOR_TIMEOUT_MS);
      return (json as Diagnosis | undefined)?.findings ?? [];
    },
  };
}
