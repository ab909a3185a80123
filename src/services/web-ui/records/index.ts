import { connectOptions } from '../../../admin/inspect/format.ts';
import { parseQuery, type Query, QueryError } from '../../../admin/inspect/search/query.ts';
import { transactionalIds } from '../../../admin/inspect/transactions.ts';
import { TimeSlicer } from '../../../common/base/async/time-slicer.ts';
import { isInternalTopic } from '../../../common/base/internal-topics.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { HttpError, type HttpResult, type Route, type RouteRequest } from '../../../http/route.ts';
import type { RecordDetail, RecordTransaction } from '../api.ts';
import type { RouteFactory, WebUiContext } from '../context.ts';
import { RateTracker } from '../rates.ts';
import { readTopicStates, summarizeTopic } from '../topics/topic-state.ts';
import { describeRecord, type FoundRecord, findRecord, groupsOf, produceCommandFor } from './detail.ts';
import { exportRecords } from './export.ts';
import type { LiveOptions } from './live.ts';
import { LiveRecords } from './live.ts';
import { ClusterLogs, type ReadableLog } from './logs.ts';
import { NewestFirstScan } from './newest-first.ts';
import { produceRecord, readNewRecord } from './produce-record.ts';
import { producerOf } from './producer.ts';
import { rangesToScan } from './ranges.ts';
import { LazyDecoder } from './schema-decoding.ts';
import { PausedSearches, search } from './search.ts';
import { currentTransactionStates, transactionStates } from './transaction-states.ts';

const RATE_WINDOW_MS = 5000;
const COORDINATORS_TIMEOUT_MS = 1000;

/** The routes of the Records screen: live tail, search, single records, produce and export. */
export const recordRoutes: RouteFactory = (context) => new RecordRoutes(context).routes;

class RecordRoutes {
  readonly #context: WebUiContext;
  readonly #logs: ClusterLogs;
  readonly #searches: PausedSearches;
  readonly #decoder: LazyDecoder;
  readonly #live: LiveRecords;
  readonly routes: readonly Route[] = [
    { method: 'GET', path: '/_/records/live', handle: (request) => this.#tail(request) },
    { method: 'GET', path: '/_/records/search', handle: (request) => this.#search(request) },
    { method: 'GET', path: '/_/records/export', handle: (request) => this.#export(request) },
    { method: 'GET', path: '/_/records/:topic/:partition/:offset', handle: (request) => this.#describe(request) },
    {
      method: 'GET',
      path: '/_/records/:topic/:partition/:offset/readers',
      handle: (request) => this.#consumerGroups(request),
    },
    {
      method: 'GET',
      path: '/_/records/:topic/:partition/:offset/transaction',
      handle: (request) => this.#transaction(request),
    },
    { method: 'POST', path: '/_/records/transactions', handle: (request) => this.#transactionStates(request) },
    { method: 'POST', path: '/_/records', handle: (request) => this.#produce(request) },
  ];

  constructor(context: WebUiContext) {
    const { clock, random } = context;
    this.#context = context;
    this.#logs = new ClusterLogs(context);
    this.#searches = new PausedSearches(random);
    this.#decoder = new LazyDecoder(() => context.decoder());
    this.#live = new LiveRecords({
      clock,
      logs: this.#logs,
      decoder: this.#decoder,
      totals: recordTotals(context, this.#logs),
      saveScan: (scan) => this.#searches.save(scan),
    });
  }

  /** Parses the query of a stream. EventSource cannot read an error response, so an error is sent as an event. */
  async #withQuery(
    { query }: RouteRequest,
    open: (parsed: Query, text: string) => HttpResult | Promise<HttpResult>,
  ): Promise<HttpResult> {
    const text = query.get('q') ?? '';
    try {
      return await open(await parseQuery(text, this.#context.clock.nowMs()), text.trim());
    } catch (error) {
      if (!(error instanceof QueryError)) throw error;
      return { events: (stream) => void stream.send('problem', { text: error.message, at: error.at }) };
    }
  }

  #tail(request: RouteRequest): Promise<HttpResult> {
    return this.#withQuery(request, (query, text) => ({
      events: (stream) => {
        if (query.notes.length > 0) stream.send('remarks', query.notes);
        return this.#live.open(text, query, stream);
      },
    }));
  }

  #search(request: RouteRequest): Promise<HttpResult> {
    return this.#withQuery(request, async (query) => {
      const cursor = request.query.get('before');
      const scan =
        cursor === null
          ? new NewestFirstScan(await rangesToScan(query, await this.#logs.refresh(true)), {
              query,
              decoder: this.#decoder,
            })
          : this.#searches.take(cursor);
      const saveScan = (rest: NewestFirstScan): string | null => this.#searches.save(rest);
      return { events: (stream) => search(scan, stream, this.#context.clock, saveScan) };
    });
  }

  async #export({ query: parameters }: RouteRequest): Promise<HttpResult> {
    const { clock } = this.#context;
    const query = await parseQuery(parameters.get('q') ?? '', clock.nowMs()).catch((error: unknown) => {
      throw error instanceof QueryError ? new HttpError(400, `${error.message} (character ${error.at + 1})`) : error;
    });
    const ranges = await rangesToScan(query, await this.#logs.refresh());
    return {
      fileName: 'records.ndjson',
      contentType: 'application/x-ndjson; charset=utf-8',
      write: (file) => exportRecords(ranges, query, this.#decoder, clock, file),
    };
  }

  async #find(topic: string, partition: number, offset: number): Promise<FoundRecord & { readonly log: ReadableLog }> {
    if (!Number.isSafeInteger(partition) || !Number.isSafeInteger(offset)) {
      throw new HttpError(400, 'the address of a record is TOPIC/PARTITION/OFFSET, with two numbers');
    }
    const log = await this.#logs.find(topic, partition);
    if (log === undefined) throw new HttpError(404, `there is no partition ${partition} of a topic "${topic}"`);
    const found = await findRecord(log, offset);
    if (found !== undefined) return { ...found, log };
    const { startOffset, endOffset } = log;
    const reason =
      offset < startOffset
        ? `the first record of the partition is ${startOffset}; older ones were deleted`
        : offset >= endOffset
          ? `the partition ends before offset ${endOffset}`
          : 'compaction has removed it, or the offset belongs to a transaction marker';
    throw new HttpError(404, `there is no record at offset ${offset}: ${reason}`);
  }

  async #describe({ params }: RouteRequest): Promise<HttpResult> {
    const { topic, partition, offset } = parseLocation(params);
    const { log, ...found } = await this.#find(topic, partition, offset);
    const { commandPrefix } = this.#context;
    const detail: RecordDetail = {
      ...(await describeRecord(log, found, this.#decoder)),
      ...producerOf(this.#context, topic, partition, offset),
      command: produceCommandFor(found.record, commandPrefix.command, connectOptions(commandPrefix)),
    };
    return { json: detail };
  }

  async #consumerGroups({ params }: RouteRequest): Promise<HttpResult> {
    const { topic, partition, offset } = parseLocation(params);
    return { json: await groupsOf(await this.#context.admin(), topic, partition, offset) };
  }

  async #transaction({ params }: RouteRequest): Promise<HttpResult> {
    const { topic, partition, offset } = parseLocation(params);
    const { log, bytes, batchPosition } = await this.#find(topic, partition, offset);
    if (!batch.isTransactional(bytes, batchPosition)) return { json: null };
    const producerId = batch.exactProducerId(bytes, batchPosition);
    const state = (await transactionStates(log, [{ producerId, offset }])).get(offset) ?? 'unknown';
    const filter = { producerIds: [producerId], timeoutMs: COORDINATORS_TIMEOUT_MS };
    const [transactionalId = null] =
      state === 'open' ? await transactionalIds(await this.#context.admin(), filter) : [];
    const transaction: RecordTransaction = { state, transactionalId };
    return { json: transaction };
  }

  async #transactionStates(request: RouteRequest): Promise<HttpResult> {
    const { records: requested } = await request.json();
    return {
      json: await currentTransactionStates(await this.#logs.refresh(), requested, new TimeSlicer(this.#context.clock)),
    };
  }

  async #produce(request: RouteRequest): Promise<HttpResult> {
    const toSend = await readNewRecord(await request.json(), {
      findOriginal: async ({ topic, partition, offset }) => {
        return (await this.#find(String(topic), Number(partition), Number(offset))).record;
      },
      decoder: () => this.#context.decoder(),
    });
    return { json: await produceRecord(this.#context, toSend) };
  }
}

function parseLocation({ topic = '', partition = '', offset = '' }: RouteRequest['params']) {
  return { topic, partition: numberOf(partition), offset: numberOf(offset) };
}

function numberOf(text: string): number {
  return /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN;
}

/** Returns the function that adds up the topics whose records the screen lists. */
function recordTotals(context: WebUiContext, logs: ClusterLogs): LiveOptions['totals'] {
  const rates = new RateTracker(RATE_WINDOW_MS);
  return async () => {
    const unreadable = new Set(logs.unreadableTopics);
    const states = (await readTopicStates(context)).filter(
      ({ name }) => !isInternalTopic(name) && !unreadable.has(name),
    );
    const topics = states.map((state) => summarizeTopic(context, state, [], rates));
    rates.retainAll(new Set(states.map(({ topicId }) => topicId)));
    return {
      recordsPerSecond: Math.round(topics.reduce((sum, { recordsPerSecond }) => sum + recordsPerSecond, 0)),
      recordCount: topics.reduce((sum, { recordCount }) => sum + recordCount, 0),
      isEstimate: topics.some(({ isEstimate }) => isEstimate) || undefined,
      topicCount: topics.length,
    };
  };
}
