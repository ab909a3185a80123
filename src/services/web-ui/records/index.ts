import { connectOptions } from '../../../admin/inspect/format.ts';
import { type Query, QueryError } from '../../../admin/inspect/search/query.ts';
import { transactionalIds } from '../../../admin/inspect/transactions.ts';
import { TimeSlicer } from '../../../common/base/async/time-slicer.ts';
import { messageOf } from '../../../common/base/errors.ts';
import { isInternalTopic } from '../../../common/base/internal-topics.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { HttpError, type HttpResult, type Route, type RouteRequest } from '../../../http/route.ts';
import type { Direction, RecordDetail, RecordTransaction, SchemaSample, TopicChoices } from '../api.ts';
import type { RouteFactory, WebUiContext } from '../context.ts';
import { RateTracker } from '../rates.ts';
import { readTopicStates, summarizeTopic } from '../topics/topic-state.ts';
import { describeRecord, type FoundRecord, findRecord, groupsOf, produceCommandFor } from './detail.ts';
import { exportRecords } from './export.ts';
import { readListOptions } from './list-options.ts';
import { type ListQuery, parseListQuery, parseSearch } from './list-query.ts';
import { isPageRequest, isRowsRequest, MAX_ROWS } from './list-requests.ts';
import type { LiveOptions } from './live.ts';
import { LiveRecords } from './live.ts';
import { ClusterLogs, type ReadableLog } from './logs.ts';
import { produceRecord, readNewRecord } from './produce-record.ts';
import { producerOf } from './producer.ts';
import { endOffsetsOf, isInQueryScope, offlineError, rangesFrom, rangesToScan, type ScanRange } from './ranges.ts';
import { readProblems } from './read-problems.ts';
import { readRows } from './rows.ts';
import { type PageOptions, readPage } from './scan.ts';
import { LazyDecoder } from './schema-decoding.ts';
import { SearchCursors, search } from './search.ts';
import { currentTransactionStates, transactionStates } from './transaction-states.ts';

const PAGE_RECORDS = 500;
const PAGE_BUDGET_MS = 300;
const RATE_WINDOW_MS = 5000;
const COORDINATORS_TIMEOUT_MS = 1000;

/** The routes of the Records screen: live tail, pages, single records, produce and export. */
export const recordRoutes: RouteFactory = (context) => new RecordRoutes(context).routes;

class RecordRoutes {
  readonly #context: WebUiContext;
  readonly #logs: ClusterLogs;
  readonly #cursors: SearchCursors;
  readonly #decoder: LazyDecoder;
  readonly #live: LiveRecords;
  readonly routes: readonly Route[] = [
    { method: 'GET', path: '/_/records/live', handle: (request) => this.#tail(request) },
    { method: 'GET', path: '/_/records/search', handle: (request) => this.#search(request) },
    // The offsets of thousands of partitions do not fit into a URL.
    { method: 'POST', path: '/_/records/page', handle: (request) => this.#page(request) },
    { method: 'POST', path: '/_/records/rows', handle: (request) => this.#rows(request) },
    { method: 'GET', path: '/_/records/topics', handle: () => this.#topics() },
    { method: 'GET', path: '/_/records/sample', handle: (request) => this.#sample(request) },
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
    this.#cursors = new SearchCursors(random);
    this.#decoder = new LazyDecoder(() => context.decoder());
    this.#live = new LiveRecords({
      clock,
      logs: this.#logs,
      decoder: this.#decoder,
      totals: recordTotals(context, this.#logs),
      cursors: this.#cursors,
    });
  }

  /** `list` is a search that may have `start:`. In `q`, which programs of earlier releases use, that is text. */
  #parseQuery({ query }: RouteRequest): Promise<ListQuery> {
    const [list, nowMs] = [query.get('list'), this.#context.clock.nowMs()];
    return list === null && query.has('q')
      ? parseSearch(query.get('q') ?? '', nowMs)
      : parseListQuery(list ?? '', nowMs, readListOptions(query));
  }

  /** Opens a stream. EventSource cannot read an error response, so an error in the query is sent as an event. */
  async #withQuery(
    parsing: Promise<ListQuery>,
    open: (query: ListQuery) => HttpResult | Promise<HttpResult>,
  ): Promise<HttpResult> {
    try {
      return await open(await parsing);
    } catch (error) {
      if (!(error instanceof QueryError)) throw error;
      return { events: (stream) => void stream.send('problem', { text: error.message, at: error.at }) };
    }
  }

  #tail(request: RouteRequest): Promise<HttpResult> {
    return this.#withQuery(this.#parseQuery(request), (query) => ({
      events: (stream) => {
        if (query.notes.length > 0) stream.send('remarks', query.notes);
        return this.#live.open(query, stream);
      },
    }));
  }

  #search(request: RouteRequest): Promise<HttpResult> {
    const cursor = request.query.get('before');
    const saved = cursor === null ? undefined : this.#cursors.take(cursor);
    const parsing = saved === undefined ? this.#parseQuery(request) : parseSearch(saved.text, saved.nowMs);
    return this.#withQuery(parsing, async (query) => {
      const ranges = await this.#ranges(query, 'older');
      const position = saved ?? { text: query.text, nowMs: query.nowMs, offsets: endOffsetsOf(ranges) };
      const options = this.#pageOptions(request, query, 'older');
      const offline = offlineError(query, this.#logs.offlineLogs);
      return { events: (stream) => search(ranges, position, options, stream, this.#cursors, offline) };
    });
  }

  async #page(request: RouteRequest): Promise<HttpResult> {
    const body = await request.json();
    if (!isPageRequest(body))
      throw new HttpError(400, 'a page needs query, nowMs, offsets by partition, and the direction "older" or "newer"');
    const { offsets, direction } = body;
    const query = await parseListQuery(body.query, body.nowMs, body).catch(rejectQuery);
    const options = this.#pageOptions(request, query, direction);
    const page = await readPage(rangesFrom(await this.#ranges(query, direction), offsets, direction), options);
    return {
      json: { ...page, ...readProblems({ ...page, offlineError: offlineError(query, this.#logs.offlineLogs) }) },
    };
  }

  async #rows(request: RouteRequest): Promise<HttpResult> {
    const body = await request.json();
    if (!isRowsRequest(body))
      throw new HttpError(
        400,
        `rows need query, nowMs, and at most ${MAX_ROWS} records with topic, partition and offset`,
      );
    const query = await parseListQuery(body.query, body.nowMs, body).catch(rejectQuery);
    const logs = await this.#logs.refresh((log) => isInQueryScope(query, log));
    // Their rows would look deleted.
    const wanted = new Set(body.records.map(nameOfPartition));
    const error = offlineError(
      query,
      this.#logs.offlineLogs.filter((log) => wanted.has(nameOfPartition(log))),
    );
    if (error !== undefined) throw new HttpError(503, error);
    return { json: await readRows(logs, body.records, this.#pageOptions(request, query, 'newer')) };
  }

  async #ranges(query: Query, direction: Direction): Promise<ScanRange[]> {
    return rangesToScan(query, await this.#logs.refresh((log) => isInQueryScope(query, log), direction === 'older'));
  }

  #pageOptions(request: RouteRequest, query: Query, direction: Direction): PageOptions {
    const { clock } = this.#context;
    const timeSlicer = new TimeSlicer(clock);
    request.onClose(() => {
      timeSlicer.isStopped = true;
    });
    return {
      clock,
      query,
      direction,
      timeSlicer,
      decoder: this.#decoder,
      limit: PAGE_RECORDS,
      budgetMs: PAGE_BUDGET_MS,
    };
  }

  async #topics(): Promise<HttpResult> {
    await this.#logs.refresh(() => false);
    return { json: [...this.#logs.partitionCounts].sort(([a], [b]) => (a < b ? -1 : 1)) satisfies TopicChoices };
  }

  async #sample({ query }: RouteRequest): Promise<HttpResult> {
    const schemaId = numberOf(query.get('schemaId') ?? '');
    if (Number.isNaN(schemaId)) throw new HttpError(400, '"schemaId" must be the id of a schema');
    const decoder = (await this.#context.decoder()).inContextOf(query.get('subject') ?? '');
    const options = { nowMs: this.#context.clock.nowMs(), message: query.get('message') || undefined };
    const text = await decoder.sample(schemaId, options).catch((error: unknown) => {
      throw new HttpError(422, `Cannot generate a sample. ${messageOf(error)}`);
    });
    return { json: { text } satisfies SchemaSample };
  }

  async #export(request: RouteRequest): Promise<HttpResult> {
    const { clock } = this.#context;
    const query = await this.#parseQuery(request).catch(rejectQuery);
    const ranges = await this.#ranges(query, 'newer');
    return {
      fileName: 'records.ndjson',
      contentType: 'application/x-ndjson; charset=utf-8',
      write: (file) => exportRecords(ranges, query, this.#decoder, clock, file, request.query.has('skipDamaged')),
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

function rejectQuery(error: unknown): never {
  if (!(error instanceof QueryError)) throw error;
  throw new HttpError(400, error.at < 0 ? error.message : `${error.message} (character ${error.at + 1})`);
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
      abortedCount: states.reduce((sum, { abortedCount }) => sum + abortedCount, 0) || undefined,
      isEstimate: topics.some(({ isEstimate }) => isEstimate) || undefined,
      topicCount: topics.length,
      topics: topics.map(({ name, recordCount, abortedCount, isEstimate }) => ({
        name,
        recordCount,
        abortedCount,
        isEstimate,
      })),
    };
  };
}
