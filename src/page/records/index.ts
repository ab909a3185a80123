import { isInternalTopic } from '../../base/internal-topics.ts';
import { Slices } from '../../base/waiting/slices.ts';
import { type Answer, HttpError, type Route, type RouteRequest } from '../../http/answer.ts';
import { parseQuery, type Query, QueryError } from '../../inspect/search/query.ts';
import { transactionalIds } from '../../inspect/transactions.ts';
import { connectOptions } from '../../inspect/words.ts';
import * as batch from '../../records/record-batch.ts';
import type { RecordDetail, RecordTransaction } from '../api.ts';
import type { PageContext, PagePart } from '../context.ts';
import { Rates } from '../rates.ts';
import { readTopicStates, summaryOf } from '../topics/topic-state.ts';
import { commandFor, describeRecord, type FoundRecord, findRecord, groupsOf } from './detail.ts';
import { exportRecords } from './export.ts';
import type { LiveOptions } from './live.ts';
import { LiveRecords } from './live.ts';
import { ClusterLogs, type ReadableLog } from './logs.ts';
import { NewestFirst } from './newest-first.ts';
import { producerOf } from './producer.ts';
import { rangesOf } from './ranges.ts';
import { Decoding } from './schema-decoding.ts';
import { KeptSearches, search } from './search.ts';
import { readNewRecord, sendRecord } from './sending.ts';
import { presentStates, transactionStates } from './transaction-states.ts';

const RATE_AVERAGE_MS = 5000;
const COORDINATORS_TIMEOUT_MS = 1000;

/** The routes of the Records screen: live tail, search, single records, produce and export. */
export const records: PagePart = (context) => new RecordRoutes(context).routes;

class RecordRoutes {
  readonly #context: PageContext;
  readonly #logs: ClusterLogs;
  readonly #searches: KeptSearches;
  readonly #decoding: Decoding;
  readonly #live: LiveRecords;
  readonly routes: readonly Route[] = [
    { method: 'GET', path: '/_/records/live', handle: (request) => this.#follow(request) },
    { method: 'GET', path: '/_/records/search', handle: (request) => this.#search(request) },
    { method: 'GET', path: '/_/records/export', handle: (request) => this.#export(request) },
    { method: 'GET', path: '/_/records/:topic/:partition/:offset', handle: (request) => this.#describe(request) },
    {
      method: 'GET',
      path: '/_/records/:topic/:partition/:offset/readers',
      handle: (request) => this.#readers(request),
    },
    {
      method: 'GET',
      path: '/_/records/:topic/:partition/:offset/transaction',
      handle: (request) => this.#transaction(request),
    },
    { method: 'POST', path: '/_/records/transactions', handle: (request) => this.#transactionStates(request) },
    { method: 'POST', path: '/_/records', handle: (request) => this.#send(request) },
  ];

  constructor(context: PageContext) {
    const { clock, random } = context;
    this.#context = context;
    this.#logs = new ClusterLogs(context);
    this.#searches = new KeptSearches(random);
    this.#decoding = new Decoding(() => context.decoder());
    this.#live = new LiveRecords({
      clock,
      logs: this.#logs,
      decoding: this.#decoding,
      totals: recordTotals(context, this.#logs),
      keep: (scan) => this.#searches.keep(scan),
    });
  }

  /** Parses the query of a stream. EventSource cannot read an error response, so an error is sent as an event. */
  async #withQuery(
    { query }: RouteRequest,
    open: (parsed: Query, text: string) => Answer | Promise<Answer>,
  ): Promise<Answer> {
    const text = query.get('q') ?? '';
    try {
      return await open(await parseQuery(text, this.#context.clock.nowMs()), text.trim());
    } catch (error) {
      if (!(error instanceof QueryError)) throw error;
      return { events: (stream) => void stream.send('problem', { text: error.message, at: error.at }) };
    }
  }

  #follow(request: RouteRequest): Promise<Answer> {
    return this.#withQuery(request, (query, text) => ({
      events: (stream) => {
        if (query.remarks.length > 0) stream.send('remarks', query.remarks);
        return this.#live.open(text, query, stream);
      },
    }));
  }

  #search(request: RouteRequest): Promise<Answer> {
    return this.#withQuery(request, async (query) => {
      const cursor = request.query.get('before');
      const scan =
        cursor === null
          ? new NewestFirst(await rangesOf(query, await this.#logs.refresh(true)), { query, decoding: this.#decoding })
          : this.#searches.take(cursor);
      const keep = (rest: NewestFirst): string | null => this.#searches.keep(rest);
      return { events: (stream) => search(scan, stream, this.#context.clock, keep) };
    });
  }

  async #export({ query: parameters }: RouteRequest): Promise<Answer> {
    const { clock } = this.#context;
    const query = await parseQuery(parameters.get('q') ?? '', clock.nowMs()).catch((error: unknown) => {
      throw error instanceof QueryError ? new HttpError(400, `${error.message} (character ${error.at + 1})`) : error;
    });
    const ranges = await rangesOf(query, await this.#logs.refresh());
    return {
      fileName: 'records.ndjson',
      contentType: 'application/x-ndjson; charset=utf-8',
      write: (file) => exportRecords(ranges, query, this.#decoding, clock, file),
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
    const why =
      offset < startOffset
        ? `the first record of the partition is ${startOffset}; older ones were deleted`
        : offset >= endOffset
          ? `the partition ends before offset ${endOffset}`
          : 'compaction has removed it, or the offset belongs to a transaction marker';
    throw new HttpError(404, `there is no record at offset ${offset}: ${why}`);
  }

  async #describe({ params }: RouteRequest): Promise<Answer> {
    const { topic, partition, offset } = placeIn(params);
    const { log, ...found } = await this.#find(topic, partition, offset);
    const { terminal } = this.#context;
    const detail: RecordDetail = {
      ...(await describeRecord(log, found, this.#decoding)),
      ...producerOf(this.#context, topic, partition, offset),
      command: commandFor(found.record, terminal.command, connectOptions(terminal)),
    };
    return { json: detail };
  }

  async #readers({ params }: RouteRequest): Promise<Answer> {
    const { topic, partition, offset } = placeIn(params);
    return { json: await groupsOf(await this.#context.admin(), topic, partition, offset) };
  }

  async #transaction({ params }: RouteRequest): Promise<Answer> {
    const { topic, partition, offset } = placeIn(params);
    const { log, bytes, batchAt } = await this.#find(topic, partition, offset);
    if (!batch.isTransactional(bytes, batchAt)) return { json: null };
    const producerId = batch.exactProducerId(bytes, batchAt);
    const state = (await transactionStates(log, [{ producerId, offset }])).get(offset) ?? 'unknown';
    const filter = { producerIds: [producerId], timeoutMs: COORDINATORS_TIMEOUT_MS };
    const [transactionalId = null] =
      state === 'open' ? await transactionalIds(await this.#context.admin(), filter) : [];
    const transaction: RecordTransaction = { state, transactionalId };
    return { json: transaction };
  }

  async #transactionStates(request: RouteRequest): Promise<Answer> {
    const { records: asked } = await request.json();
    return { json: await presentStates(await this.#logs.refresh(), asked, new Slices(this.#context.clock)) };
  }

  async #send(request: RouteRequest): Promise<Answer> {
    const toSend = await readNewRecord(await request.json(), {
      findOriginal: async ({ topic, partition, offset }) => {
        return (await this.#find(String(topic), Number(partition), Number(offset))).record;
      },
      decoder: () => this.#context.decoder(),
    });
    return { json: await sendRecord(this.#context, toSend) };
  }
}

function placeIn({ topic = '', partition = '', offset = '' }: RouteRequest['params']) {
  return { topic, partition: numberOf(partition), offset: numberOf(offset) };
}

function numberOf(text: string): number {
  return /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN;
}

/** Returns the function that adds up the topics whose records the screen lists. */
function recordTotals(context: PageContext, logs: ClusterLogs): LiveOptions['totals'] {
  const rates = new Rates(RATE_AVERAGE_MS);
  return async () => {
    const unreadable = new Set(logs.unreadableTopics);
    const states = (await readTopicStates(context)).filter(
      ({ name }) => !isInternalTopic(name) && !unreadable.has(name),
    );
    const topics = states.map((state) => summaryOf(context, state, [], rates));
    rates.keepOnly(new Set(states.map(({ topicId }) => topicId)));
    return {
      recordsPerSecond: Math.round(topics.reduce((sum, { recordsPerSecond }) => sum + recordsPerSecond, 0)),
      recordCount: topics.reduce((sum, { recordCount }) => sum + recordCount, 0),
      isEstimate: topics.some(({ isEstimate }) => isEstimate) || undefined,
      topicCount: topics.length,
    };
  };
}
