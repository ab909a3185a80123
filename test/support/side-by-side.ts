/** Sends the same raw requests to ottla and to Apache Kafka, and compares the decoded responses field by field. */

import { expect } from 'vitest';
import { apis } from '../../src/common/protocol/messages/all.ts';
import type { KafkaRecording } from './kafka-recording.ts';
import { connectTo } from './raw-client.ts';
import { until } from './wait.ts';

export type Body = Readonly<Record<string, unknown>>;
export type RawRequest = readonly [apiKey: number, version: number, body: Body];

/** The addresses of an ottla broker (`ours`) and an Apache Kafka broker (`theirs`) with the same configs. */
export interface BrokerPair {
  readonly ours: string;
  /** Empty while `recording` stands in for the broker. */
  readonly theirs: string;
  readonly recording?: KafkaRecording;
}

export function runningBrokersOf({ ours, theirs }: BrokerPair): string[] {
  return theirs === '' ? [ours] : [ours, theirs];
}

export function askKafka<T>({ theirs, recording }: BrokerPair, ask: (bootstrap: string) => Promise<T>): Promise<T> {
  return recording === undefined ? ask(theirs) : recording(() => ask(theirs));
}

/** Fields that differ between any two clusters. */
const CLUSTER_SPECIFIC_FIELDS = ['sessionId', 'clusterId', 'port', 'topicId', 'logDir', 'totalBytes', 'usableBytes'];
const NONE = new Set<unknown>([null, 0, 'AAAAAAAAAAAAAAAAAAAAAA']);

/** Masks what may differ: the content of buffers, and the values of cluster-specific fields and of `ignoredFields`. */
export function comparable(value: unknown, ignoredFields: readonly string[] = [], key = ''): unknown {
  if (value instanceof Buffer) return `<${value.length} bytes>`;
  if (Array.isArray(value)) return value.map((element) => comparable(element, ignoredFields));
  if (CLUSTER_SPECIFIC_FIELDS.includes(key) && !NONE.has(value)) return '*';
  if (ignoredFields.includes(key) && value !== null && value !== -1) return '*';
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, field]) => [name, comparable(field, ignoredFields, name)]),
  );
}

/** The response to a request on a new connection, or the text of the error when there is no response. */
export async function sendRawRequest(bootstrap: string, [apiKey, version, body]: RawRequest): Promise<unknown> {
  const api = apis.get(apiKey);
  if (api === undefined) throw new Error(`there is no API ${apiKey}`);
  const connection = await connectTo(bootstrap);
  try {
    return await connection.send(api.request, api.response, version, body);
  } catch (error) {
    return String(error);
  } finally {
    // ottla would take a group member without a connection for dead. This one ends with the broker.
    if (/^(JoinGroup|(Consumer|Share|Streams)GroupHeartbeat)/.test(api.request.name)) connection.socket.unref();
    else connection.close();
  }
}

/** Repeats the request until the response has no error code. */
export async function sendUntilSuccess(bootstrap: string, request: RawRequest): Promise<void> {
  let text = '';
  const isSuccessful = async (): Promise<boolean> => {
    text = JSON.stringify(await sendRawRequest(bootstrap, request).catch(String));
    return /"errorCode":0/.test(text) && !/"errorCode":[^0]/.test(text);
  };
  await until(`${bootstrap} answers API ${request[0]} without an error`, isSuccessful, 100_000).catch((error) => {
    throw new Error(`${error.message}; the last response was ${text.slice(0, 1000)}`);
  });
}

/**
 * Waits until a broker knows the topics. Kafka's controller acknowledges a change before the brokers have applied it.
 */
export function untilTopicsKnown(bootstrap: string, ...names: string[]): Promise<void> {
  return sendUntilSuccess(bootstrap, [
    3,
    9,
    { topics: names.map((name) => ({ name })), allowAutoTopicCreation: false },
  ]);
}

/** Records a response for the comparison, and returns it. */
export type ResponseRecorder = <T>(label: string, response: T) => T;

/** Runs a script against each broker, and expects it to record the same responses. */
export async function expectSameRecording(
  pair: BrokerPair,
  script: (bootstrap: string, record: ResponseRecorder) => Promise<void>,
  ignoredFields: readonly string[] = [],
): Promise<void> {
  const recordingOf = async (bootstrap: string) => {
    const recording: { label: string; response: unknown }[] = [];
    await script(bootstrap, (label, response) => {
      recording.push({ label, response: comparable(response, ignoredFields) });
      return response;
    });
    return recording;
  };
  const [ourRecording, theirRecording] = await Promise.all([recordingOf(pair.ours), askKafka(pair, recordingOf)]);
  for (const [i, { label, response }] of theirRecording.entries())
    expect.soft(ourRecording[i]?.response, label).toEqual(response);
  expect(ourRecording.length).toBe(theirRecording.length);
}

/** Expects both brokers to return the same responses to the requests. */
export function expectSameResponses(
  pair: BrokerPair,
  requests: readonly RawRequest[],
  ignoredFields?: readonly string[],
): Promise<void> {
  const script = async (bootstrap: string, record: ResponseRecorder): Promise<void> => {
    for (const request of requests) {
      const [apiKey, version, body] = request;
      const label = `${apis.get(apiKey)?.request.name} v${version} ${JSON.stringify(comparable(body))}`;
      record(label, await sendRawRequest(bootstrap, request));
    }
  };
  return expectSameRecording(pair, script, ignoredFields);
}
