/**
 * Sends generated requests to a broker over several connections at once, and collects problems. An ordinary client, the
 * bystander, must still be served.
 *
 * Each request has random numbers of its own, so the order of the responses does not change it. A seed therefore gives the same
 * requests each time, except for the ids, epochs and offsets that the broker hands out.
 */
import { type Random, seededRandom } from '../../../src/common/base/random.ts';
import { readResponseHeader } from '../../../src/common/protocol/header.ts';
import { metadataRequest, metadataResponse } from '../../../src/common/protocol/messages/03-metadata.ts';
import { apiVersionsRequest, apiVersionsResponse } from '../../../src/common/protocol/messages/18-api-versions.ts';
import { apis } from '../../../src/common/protocol/messages/all.ts';
import { Reader } from '../../../src/common/protocol/reader.ts';
import type { MessageSchema } from '../../../src/common/protocol/schema.ts';
import { cpuMs, type ServedBroker } from '../../support/processes.ts';
import { connectTo, type KafkaConnection } from '../../support/raw-client.ts';
import { Bystander } from './canary-producer.ts';
import { Findings } from './findings.ts';
import { type GeneratedRequest, RequestGenerator } from './generator.ts';
import { BYSTANDER_TOPIC, INSIDER_TOPIC, KnownValues } from './known-values.ts';
import { type Outcome, Requester } from './requester.ts';
import { Insider } from './stateful-client.ts';
import type { Target } from './target.ts';
import { wideRequests } from './wide.ts';

const CONNECTIONS = 12;
const UNKNOWN_SERVER_ERROR = -1;
const MAX_STALL_MS = 1000;
const MAX_SUSPECTS = 60;
const MAY_WAIT: ReadonlySet<string> = new Set([
  'Produce',
  'Fetch',
  'ShareFetch',
  'JoinGroup',
  'SyncGroup',
  'DeleteRecords',
]);
/** A response counts as missing after this time, if the bystander was also served this many times since the request. */
const PATIENCE_MS = 10_000;
const PATIENCE_TURNS = 100;
/** A response counts as missing after this time in any case. */
const MAX_PATIENCE_MS = 100_000;
/**
 * Log lines that strange requests may cause. The first kind is the broker's advice about a client, and the last is its
 * warning after a valid CreatePartitions for an internal topic.
 */
const EXPECTED_LOG =
  /^ottla: (?:a )?client .*at 127\.0\.0\.1 |closing the connection|was not created automatically|a peer names .* as the leader of epoch|gets no marker|client metrics|^ottla: __\w+ has \d+ partitions now\. /;
/**
 * Kafka answers these with UNKNOWN_SERVER_ERROR, too: for a negative producer id or epoch, an unknown acquire mode, share state
 * that does not exist, a token's owner without a type, or a question about tokens to a controller. An exception in their
 * handlers still shows in the log.
 */
const MAY_FAIL_VAGUELY: ReadonlySet<string> = new Set([
  'WriteTxnMarkers',
  'ShareFetch',
  'ShareAcknowledge',
  'CreateDelegationToken',
  'DescribeDelegationToken',
]);
const BROKER_ID = 1;

interface Listener {
  readonly address: string;
  readonly apis: readonly {
    readonly schema: MessageSchema;
    readonly minVersion: number;
    readonly maxVersion: number;
  }[];
}

export interface CampaignResult {
  /** The problems, with the requests that caused them. */
  readonly findings: readonly string[];
  readonly answered: number;
  readonly closed: number;
  readonly unanswered: number;
  /** The longest wait of the bystander. */
  readonly slowestMs: number;
  /** The number of requests that had the ids of an open transaction, of acquired records, and of a streams member. */
  readonly prepared: Insider['successes'];
}

export class Campaign {
  readonly #broker: ServedBroker;
  readonly #addresses: readonly string[];
  /** Gives each request its seed. */
  readonly #seeds: Random;
  readonly #known = new KnownValues();
  readonly #apiNames: RegExp;
  readonly #findings: Findings;
  /** Requests that were in flight while the bystander had to wait long. */
  readonly #suspects = new Set<GeneratedRequest>();
  readonly #running = new Set<GeneratedRequest>();
  readonly #counts = { sent: 0, answered: 0, closed: 0, unanswered: 0 };
  #readLog = 0;

  /**
   * @param onFinding called at once for each new kind of problem
   * @param apiNames only the APIs whose names match get requests
   */
  constructor(
    { broker, controller }: Target,
    seed: number,
    onFinding: (finding: string) => void = () => {},
    apiNames = /./,
  ) {
    this.#findings = new Findings(onFinding);
    this.#broker = broker;
    this.#addresses = [broker.bootstrap, controller];
    this.#seeds = seededRandom(seed);
    this.#apiNames = apiNames;
  }

  /** Sends `frames` requests. Each has up to two fields with strange values. Their numbers begin with 1. */
  run(frames: number, onSent: (number: number, request: GeneratedRequest) => void = () => {}): Promise<CampaignResult> {
    return this.#besideBystander(async (listeners, bystander, insider) => {
      const sendAll = async (): Promise<void> => {
        const requesters = listeners.map(({ address }) => new Requester(address));
        while (this.#counts.sent < frames && this.#isServing(bystander)) {
          const [number, random] = [++this.#counts.sent, this.#nextRandom()];
          const which = random.int(4) === 0 ? random.int(listeners.length) : 0;
          const request = await this.#next(at(listeners, which), insider, random);
          await this.#send(request, at(requesters, which), bystander);
          onSent(number, request);
        }
        for (const requester of requesters) requester.close();
      };
      await Promise.all(Array.from({ length: CONNECTIONS }, sendAll));
    });
  }

  /**
   * Sends requests with the largest possible arrays, one after another: each array of each API gets all the elements in
   * turn.
   */
  runWide(onProgress: (what: string, waitedMs: number) => void = () => {}): Promise<CampaignResult> {
    return this.#besideBystander(async (listeners, bystander, insider) => {
      for (const { address, apis: served } of listeners) {
        const requester = new Requester(address);
        for (const { schema, maxVersion } of served) {
          const generatorFor = (path: string) => this.#generator(path, insider, this.#nextRandom());
          for await (const request of wideRequests(generatorFor, schema, maxVersion)) {
            if (takesBrokerOut(request) || !this.#isServing(bystander)) continue;
            const waiting = bystander.longestWait();
            await this.#send(request, requester, bystander);
            const waitedMs = await waiting();
            onProgress(request.changed.join(', '), waitedMs);
            if (waitedMs > MAX_STALL_MS) {
              this.#findings.add(`${schema.name} blocks other clients for ${waitedMs} ms`, [request]);
            }
          }
        }
        requester.close();
      }
    });
  }

  async #besideBystander(
    work: (listeners: readonly Listener[], bystander: Bystander, insider: Insider) => Promise<void>,
  ): Promise<CampaignResult> {
    const connection = await connectTo(this.#broker.bootstrap);
    const listeners = await this.#findListeners(connection);
    const bystander = new Bystander(this.#broker, connection);
    const watched = bystander.run((waitedMs) => {
      if (waitedMs > MAX_STALL_MS) for (const request of this.#running) this.#suspects.add(request);
    });
    const insider = new Insider(await connectTo(this.#broker.bootstrap));
    await work(
      listeners.filter((listener) => listener.apis.length > 0),
      bystander,
      insider,
    );
    insider.close();
    bystander.stop();
    await watched;
    if (bystander.failure !== undefined) this.#findings.add(`the bystander is not served: ${bystander.failure}`, []);
    await this.#resendSuspects();
    this.#readErrors();
    const { answered, closed, unanswered } = this.#counts;
    return {
      findings: this.#findings.all,
      answered,
      closed,
      unanswered,
      slowestMs: bystander.slowestMs,
      prepared: insider.successes,
    };
  }

  async #findListeners(bystander: KafkaConnection): Promise<Listener[]> {
    const metadata = await bystander.send(metadataRequest, metadataResponse, 12, { topics: null });
    for (const topic of metadata.topics)
      if (topic.name === BYSTANDER_TOPIC || topic.name === INSIDER_TOPIC) this.#known.ban(topic.topicId);
    this.#known.learn(metadataResponse.fields, { ...metadata });
    return Promise.all(
      this.#addresses.map(async (address) => {
        const connection = await connectTo(address);
        const answer = await connection.send(apiVersionsRequest, apiVersionsResponse, 3, {
          clientSoftwareName: 'fuzz',
          clientSoftwareVersion: '1',
        });
        connection.close();
        const served = answer.apiKeys.map(({ apiKey, minVersion, maxVersion }) => {
          const schema = apis.get(apiKey)?.request;
          if (schema === undefined) throw new RangeError(`API ${apiKey} is served and has no schema`);
          return { schema, minVersion, maxVersion };
        });
        return { address, apis: served.filter(({ schema }) => this.#apiNames.test(schema.name)) };
      }),
    );
  }

  #isServing(bystander: Bystander): boolean {
    return this.#broker.process.exit === undefined && bystander.failure === undefined;
  }

  #nextRandom(): Random {
    return seededRandom(this.#seeds.int(2 ** 32));
  }

  async #generator(path: string, insider: Insider | undefined, random: Random): Promise<RequestGenerator> {
    const fitting = await insider?.prepare(path, random).catch((error: unknown) => {
      this.#findings.add(`the insider is not served: ${error}`, this.#running);
    });
    return new RequestGenerator(random, this.#known, fitting ?? []);
  }

  async #next({ apis: served }: Listener, insider: Insider, random: Random): Promise<GeneratedRequest> {
    const { schema, minVersion, maxVersion } = at(served, random.int(served.length));
    const generator = await this.#generator(schema.name, random.int(3) > 0 ? insider : undefined, random);
    for (;;) {
      const request = generator.make(schema, minVersion + random.int(maxVersion - minVersion + 1));
      if (!takesBrokerOut(request)) return request;
    }
  }

  async #send(request: GeneratedRequest, requester: Requester, bystander: Bystander): Promise<void> {
    this.#running.add(request);
    const servedBefore = bystander.served;
    const startedAt = performance.now();
    const outcome = await requester.send(
      request.frame,
      patienceMs(request),
      () =>
        MAY_WAIT.has(request.schema.name) ||
        bystander.served - servedBefore > PATIENCE_TURNS ||
        performance.now() - startedAt > MAX_PATIENCE_MS,
    );
    this.#judge(request, outcome);
    this.#running.delete(request);
  }

  #judge(request: GeneratedRequest, outcome: Outcome): void {
    if (outcome === 'closed') this.#counts.closed++;
    else if (outcome === 'no answer') {
      this.#counts.unanswered++;
      if (!MAY_WAIT.has(request.schema.name)) this.#findings.add(`no answer to ${request.schema.name}`, [request]);
    } else {
      this.#counts.answered++;
      this.#readAnswer(request, outcome);
    }
    this.#readErrors();
    if (this.#broker.process.exit !== undefined) this.#findings.add('the broker ended', this.#running);
  }

  #readAnswer(request: GeneratedRequest, frame: Buffer): void {
    const response = apis.get(request.schema.apiKey)?.response;
    if (response === undefined) return;
    const reader = new Reader(frame);
    readResponseHeader(response, request.version, reader);
    // ApiVersions answers an unknown version in version 0.
    const answer = response.decode(reader, request.version) as Record<string, unknown>;
    this.#known.learn(response.fields, answer);
    // Kafka 3.9 has no better error for an unreadable message set, and for a negative number of offsets.
    if (request.version < response.versions.min && ['Produce', 'ListOffsets'].includes(response.name)) return;
    if (MAY_FAIL_VAGUELY.has(request.schema.name)) return;
    if (hasUnknownError(answer)) this.#findings.add(`UNKNOWN_SERVER_ERROR of ${request.schema.name}`, [request]);
  }

  /** Adds the errors that the broker has logged since the last call. */
  #readErrors(): void {
    const log = this.#broker.process.stderr;
    const end = log.lastIndexOf('\n') + 1;
    for (const line of log.slice(this.#readLog, end).split('\n')) {
      if (line !== '' && !EXPECTED_LOG.test(line)) this.#findings.add(`logged: ${line}`, this.#running);
    }
    this.#readLog = end;
  }

  /** Sends the requests that were in flight during a long wait again, one by one, to find the slow one. */
  async #resendSuspects(): Promise<void> {
    const requester = new Requester(this.#broker.bootstrap);
    for (const request of [...this.#suspects].slice(0, MAX_SUSPECTS)) {
      const usedBefore = cpuMs(this.#broker);
      await requester.send(request.frame, PATIENCE_MS);
      const usedMs = cpuMs(this.#broker) - usedBefore;
      if (usedMs > MAX_STALL_MS / 2) this.#findings.add(`${request.schema.name} takes ${usedMs} ms`, [request]);
    }
    requester.close();
  }
}

function at<T>(items: readonly T[], index: number): T {
  const item = items[index];
  if (item === undefined) throw new RangeError(`there is no item ${index}`);
  return item;
}

/** The time limit for a response. Some requests wait for other clients or for data, and some get no response at all. */
function patienceMs({ schema, body }: GeneratedRequest): number {
  if (schema.name === 'Produce' && body['acks'] === 0) return 2;
  return MAY_WAIT.has(schema.name) ? 100 : PATIENCE_MS;
}

/**
 * Tells whether the request would remove the only broker from its cluster until its next start. Kafka allows that: an
 * administrator may unregister a broker, and a client with a broker's id may announce its shutdown.
 */
function takesBrokerOut({ schema, body }: GeneratedRequest): boolean {
  const isTheBroker = body['brokerId'] === BROKER_ID;
  if (schema.name === 'BrokerHeartbeat') return isTheBroker && body['wantShutDown'] === true;
  return isTheBroker && (schema.name === 'UnregisterBroker' || schema.name === 'BrokerRegistration');
}

/** Tells whether the response contains UNKNOWN_SERVER_ERROR anywhere. */
function hasUnknownError(value: unknown): boolean {
  if (value === null || typeof value !== 'object' || ArrayBuffer.isView(value)) return false;
  return Object.entries(value).some(
    ([name, member]) => (name === 'errorCode' && member === UNKNOWN_SERVER_ERROR) || hasUnknownError(member),
  );
}
