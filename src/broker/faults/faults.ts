import { soon, type Timer } from '../../base/clock.ts';
import { CONTROL_CLIENT_ID, classifyClient } from '../../base/own-clients.ts';
import { isFromNode } from '../../protocol/request-parts.ts';
import { THIS_NODE } from '../../security/principal.ts';
import type { FromNode } from '../config/node-context.ts';
import type { Purgatory } from '../partitions/purgatory.ts';
import { type Dispatcher, type ServeRequest, serveRequest } from '../requests/dispatch.ts';
import type { RegisteredHandler } from '../requests/handler.ts';
import { requestReader } from '../requests/request-reader.ts';
import { type ClientRequest, clientRequestOf, fitsSender } from './client-request.ts';
import { failsParts, HinderedClients, HitRequest } from './hit-request.ts';
import { type Journal, ownJournal, SharedJournal } from './journal.ts';
import { covers, type Part, type Struct, touches } from './parts.ts';
import { RequestLog } from './request-log.ts';
import type { Rule } from './rule.ts';
import { type Entry, RuleBook } from './rule-book.ts';
import type { FaultRule } from './types.ts';

/**
 * A request reloads shared rules older than this, since a node that was frozen or unreachable has missed their changes.
 */
const MAX_AGE_MS = 1;
/**
 * The reload interval while there are no rules. With rules a timer polls too, because a removed rule must release its
 * delayed requests.
 */
const POLL_MS = 250;
/** A rule without an API skips these, so that clients can connect and authenticate. */
const HANDSHAKES: ReadonlySet<string> = new Set(['ApiVersions', 'SaslHandshake', 'SaslAuthenticate']);
const NO_IDS: readonly number[] = [];
const NO_RULES: readonly Rule[] = [];

export interface FaultsOptions {
  /** True to record the requests of clients. */
  readonly recordsRequests?: boolean | undefined;
  /** The file in which the brokers of a local cluster share their rules. */
  readonly journalPath?: string | undefined;
  /** Validated rules that are active from startup. */
  readonly rules?: readonly FaultRule[] | undefined;
}

function mayHurtFetches({ fields: { api = 'Fetch' }, action, origin }: Rule): boolean {
  return action !== undefined && !origin.isOfFail && (api === 'Fetch' || api === 'ShareFetch');
}

/**
 * Injects faults by intercepting requests between the dispatcher and the handlers. Installed only while there is a rule
 * or requests are recorded.
 */
export class Faults {
  readonly hindered = new HinderedClients();
  readonly book: RuleBook;
  /** Undefined when requests are not recorded. */
  readonly log: RequestLog | undefined;
  readonly isShared: boolean;
  /** True when an earlier process of this node had recorded requests. */
  wasRestarted: boolean;
  readonly #context: FromNode<'nodeId' | 'clock' | 'logger' | 'image'>;
  readonly #dispatcher: Dispatcher;
  readonly #journal: Journal<Entry>;
  #readMs = 0;
  #timer: Timer | undefined;
  #hasFailed = false;
  #isClosed = false;

  constructor(
    context: FromNode<'nodeId' | 'clock' | 'logger' | 'image'>,
    dispatcher: Dispatcher,
    purgatory: Purgatory,
    { recordsRequests, journalPath, rules = [] }: FaultsOptions,
  ) {
    const { nodeId, logger } = context;
    this.#context = context;
    this.#dispatcher = dispatcher;
    this.isShared = journalPath !== undefined;
    this.log = recordsRequests === true ? new RequestLog(nodeId) : undefined;
    this.#journal = journalPath === undefined ? ownJournal() : new SharedJournal(journalPath);
    const added = ({ id, state, isActive }: Rule): void => {
      if (isActive) logger.warn(`fault ${id} is added: it ${state.description}`);
      this.#placeGate();
    };
    this.book = new RuleBook(this.#journal, nodeId, {
      added: (rule) => {
        added(rule);
        // A fetch already in the purgatory would bypass the rule and get the next records.
        if (mayHurtFetches(rule)) soon(() => purgatory.completeAll(({ isClientFetch }) => isClientFetch === true));
      },
      removed: (rule) => {
        logger.warn(`fault ${rule.id} is removed`);
        for (const release of rule.releases) release();
        this.#placeGate();
      },
      cleared: () => {
        this.log?.clear();
        this.wasRestarted = false;
      },
    });
    this.wasRestarted = this.book.receivers.has(nodeId);
    for (const rule of this.book.rules.values()) added(rule);
    for (const add of rules) this.book.write({ add });
    this.#placeGate();
  }

  /** Removes all rules, and the recorded requests of all brokers that share them. */
  clear(): void {
    if (this.#isClosed) return;
    this.book.catchUp();
    if (this.book.rules.size + this.book.receivers.size > 0) this.book.write({ clear: true });
  }

  /** Releases the delayed requests. Later requests are not intercepted. */
  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#placeGate();
    for (const rule of this.book.rules.values()) {
      rule.isRemoved = true;
      for (const release of rule.releases) release();
    }
    this.log?.clear();
    this.#journal.close();
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  #placeGate(): void {
    const hasRules = this.book.rules.size > 0;
    if (this.#isClosed) this.#dispatcher.serve = serveRequest;
    else if (this.log !== undefined || hasRules) this.#dispatcher.serve = this.#serve;
    else this.#dispatcher.serve = this.isShared ? this.#lookAndServe : serveRequest;
    if (!this.isShared || !hasRules || this.#isClosed) return;
    this.#timer ??= this.#context.clock.schedule(POLL_MS, () => this.#poll(), true);
  }

  #poll(): void {
    this.#timer = undefined;
    this.#useBook(undefined);
    this.#placeGate();
  }

  readonly #lookAndServe: ServeRequest = (handler, services, reader, context, sink) => {
    if (context.receivedAtMs - this.#readMs > POLL_MS && context.listener.type === 'broker') {
      this.#readMs = context.receivedAtMs;
      this.#useBook(undefined);
    }
    (this.book.rules.size === 0 ? serveRequest : this.#serve)(handler, services, reader, context, sink);
  };

  /** Writes an entry, or only reads. Clients are served even when the shared file fails. */
  #useBook(entry: Entry | undefined): Rule | undefined {
    try {
      if (entry !== undefined) return this.book.write(entry);
      this.book.catchUp();
    } catch (error) {
      if (!this.#hasFailed)
        this.#context.logger.error(
          'the fault rules file cannot be accessed, so faults are not applied to some requests',
          error,
        );
      this.#hasFailed = true;
    }
    return undefined;
  }

  readonly #serve: ServeRequest = (handler, services, reader, context, sink) => {
    const { clientId, receivedAtMs } = context;
    const isOwn = context.principal === THIS_NODE || classifyClient(clientId) === 'internal';
    if (
      context.listener.type !== 'broker' ||
      clientId === CONTROL_CLIENT_ID ||
      (isOwn && !this.book.ruleOfFail(handler.name))
    ) {
      serveRequest(handler, services, reader, context, sink);
      return;
    }
    if (this.isShared && receivedAtMs - this.#readMs > MAX_AGE_MS) {
      this.#readMs = receivedAtMs;
      this.#useBook(undefined);
    }
    const { buffer: frame, position } = reader;
    const decoded = handler.decode(reader, context);
    const body = decoded.body as Struct;
    const request = clientRequestOf(handler, services, body, context);
    const isClient = !isOwn && !isFromNode(request.api, request.version, body);
    const wantsAnswer = body['acks'] !== 0;
    const hits = this.book.rules.size === 0 ? NO_RULES : this.#hitsOf(handler, request, isClient, wantsAnswer);
    if (isClient) this.#record(request, hits);
    if (hits !== NO_RULES && hits.some(({ action }) => action !== undefined)) {
      this.hindered.note(request.api, context.connection, hits, services.clock.nowMs());
      new HitRequest({ handler, services, context, sink, frame, request, wantsAnswer }, hits).run();
    } else if (handler.isPassedOn)
      serveRequest(handler, services, requestReader(services, frame, position), context, sink);
    else decoded.handle(services, sink);
  };

  #record(request: ClientRequest, hits: readonly Rule[]): void {
    if (this.log === undefined) return;
    const { nodeId, clock } = this.#context;
    if (!this.book.receivers.has(nodeId)) this.#useBook({ receive: true, by: nodeId });
    this.log.add(request, clock.nowMs(), hits.length === 0 ? NO_IDS : hits.map(({ id }) => id));
  }

  /**
   * Counts a request against the rules that it matches. When two rules would replace the response for a resource, only
   * the older one counts.
   */
  #hitsOf(handler: RegisteredHandler, request: ClientRequest, isClient: boolean, wantsAnswer: boolean): Rule[] {
    const { nodeId } = this.#context;
    const hits: Rule[] = [];
    let untouched = request.parts;
    for (const rule of this.book.rules.values()) {
      const { fields, replacesAnswer } = rule;
      if (!rule.isActive || !(rule.origin.isOfFail ? wantsAnswer : isClient) || !fitsSender(fields, request, nodeId))
        continue;
      if (fields.api === undefined && HANDSHAKES.has(request.api)) continue;
      const isChosen = (part: Part): boolean => touches(fields, part) && (covers(fields, part) || this.#exists(fields));
      if (!(replacesAnswer ? untouched : request.parts).some(isChosen)) continue;
      if (this.#useBook({ choose: rule.id, by: nodeId }) === undefined) continue;
      hits.push(rule);
      if (replacesAnswer)
        untouched = failsParts(rule, handler, request) ? untouched.filter((it) => !covers(fields, it)) : [];
    }
    return hits;
  }

  /** A request for all topics, or for all partitions of one, only matches those that exist. */
  #exists({ topic = '', partition = 0 }: FaultRule): boolean {
    return this.#context.image.topic(topic)?.partitions[partition] !== undefined;
  }
}
