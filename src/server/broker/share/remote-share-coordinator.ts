import type { Callback } from '../../../common/base/callback.ts';
import { scheduleMicrotask } from '../../../common/base/clock.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import { ErrorCode, errorNameOf } from '../../../common/protocol/error-codes.ts';
import {
  initializeShareGroupStateRequest,
  initializeShareGroupStateResponse,
} from '../../../common/protocol/messages/83-initialize-share-group-state.ts';
import {
  readShareGroupStateRequest,
  readShareGroupStateResponse,
} from '../../../common/protocol/messages/84-read-share-group-state.ts';
import {
  writeShareGroupStateRequest,
  writeShareGroupStateResponse,
} from '../../../common/protocol/messages/85-write-share-group-state.ts';
import {
  deleteShareGroupStateRequest,
  deleteShareGroupStateResponse,
} from '../../../common/protocol/messages/86-delete-share-group-state.ts';
import {
  readShareGroupStateSummaryRequest,
  readShareGroupStateSummaryResponse,
} from '../../../common/protocol/messages/87-read-share-group-state-summary.ts';
import type {
  Persister,
  SharePartitionKey,
  ShareStateSummary,
  ShareStateWrite,
  StoredShareState,
} from '../../share/persister.ts';
import type { BrokerChannel } from '../peers/broker-channel.ts';

type Topics<P> = { readonly topicId: Uuid; readonly partitions: (P & { readonly partition: number })[] }[];
type Send<Q, R> = (
  request: { groupId: string; topics: Topics<Q> },
  done: Callback<{ results: Topics<R & { errorCode: number; errorMessage: string | null }> }>,
) => void;

interface Call<Q, R> {
  readonly key: SharePartitionKey;
  readonly fields: Q;
  readonly done: Callback<R>;
}

/** The share coordinator of another broker. It makes one attempt for each call. */
export function remoteShareCoordinator(channel: Pick<BrokerChannel, 'send'>, brokerId: number): Persister {
  const initialize = batched<{ stateEpoch: number; startOffset: number }, object>((body, done) =>
    channel.send(brokerId, initializeShareGroupStateRequest, initializeShareGroupStateResponse, body, done),
  );
  const read = batched<{ leaderEpoch: number }, StoredShareState>((body, done) =>
    channel.send(brokerId, readShareGroupStateRequest, readShareGroupStateResponse, body, done),
  );
  const write = batched<ShareStateWrite, object>((body, done) =>
    channel.send(brokerId, writeShareGroupStateRequest, writeShareGroupStateResponse, body, done),
  );
  const deleteState = batched<object, object>((body, done) =>
    channel.send(brokerId, deleteShareGroupStateRequest, deleteShareGroupStateResponse, body, done),
  );
  const readSummary = batched<object, ShareStateSummary>((body, done) =>
    channel.send(brokerId, readShareGroupStateSummaryRequest, readShareGroupStateSummaryResponse, body, done),
  );
  return {
    initialize: (key, stateEpoch, startOffset, done) => initialize(key, { stateEpoch, startOffset }, onlyError(done)),
    read: (key, leaderEpoch, done) => read(key, { leaderEpoch }, done),
    write: (key, state, done) => write(key, state, onlyError(done)),
    delete: (key, done) => deleteState(key, {}, onlyError(done)),
    readSummary: (key, done) => readSummary(key, {}, done),
  };
}

function onlyError(done: Callback<undefined>): Callback<object> {
  return (result) => done(result instanceof KafkaError ? result : undefined);
}

/** Batches the calls of one API. A group has one request in flight; its calls in that time share the next request. */
function batched<Q, R>(send: Send<Q, R>): (key: SharePartitionKey, fields: Q, done: Callback<R>) => void {
  const waiting = new Map<string, Call<Q, R>[]>();
  const sendNext = (groupId: string): void => {
    const calls = waiting.get(groupId)?.splice(0) ?? [];
    if (calls.length === 0) {
      waiting.delete(groupId);
      return;
    }
    send({ groupId, topics: topicsOf(calls) }, (response) => {
      const topics = response instanceof KafkaError ? [] : response.results;
      const results = new Map(
        topics.flatMap(({ topicId, partitions }) =>
          partitions.map((result) => [`${topicId}:${result.partition}`, result] as const),
        ),
      );
      // When a request fails, the queued calls fail too. Sent much later, they could undo what another coordinator did
      // since.
      const unsent = response instanceof KafkaError ? (waiting.get(groupId)?.splice(0) ?? []) : [];
      for (const { key, done } of [...calls, ...unsent]) {
        const result = results.get(`${key.topicId}:${key.partition}`);
        if (result === undefined) done(new KafkaError('COORDINATOR_NOT_AVAILABLE'));
        else if (result.errorCode === ErrorCode.NONE) done(result);
        else done(new KafkaError(errorNameOf(result.errorCode), result.errorMessage ?? undefined));
      }
      scheduleMicrotask(() => sendNext(groupId));
    });
  };
  return (key, fields, done) => {
    if (!waiting.has(key.groupId)) scheduleMicrotask(() => sendNext(key.groupId));
    getOrInsert(waiting, key.groupId, () => []).push({ key, fields, done });
  };
}

function topicsOf<Q, R>(calls: readonly Call<Q, R>[]): Topics<Q> {
  const topics = new Map<Uuid, Topics<Q>[number]>();
  for (const { key, fields } of calls) {
    const { topicId, partition } = key;
    getOrInsert(topics, topicId, () => ({ topicId, partitions: [] })).partitions.push({ ...fields, partition });
  }
  return [...topics.values()];
}
