import { classifyClient, TEST_API_CLIENT_ID } from '../../../common/base/client-ids.ts';
import { scheduleMicrotask, type Timer } from '../../../common/base/clock.ts';
import { isInterNodeRequest } from '../../../common/protocol/request-resources.ts';
import { THIS_NODE } from '../../../common/security/principal.ts';
import type { PickNodeContext } from '../config/node-context.ts';
import type { Purgatory } from '../partitions/purgatory.ts';
import { type Dispatcher, type ServeRequest, serveRequest } from '../requests/dispatch.ts';
import type { RegisteredHandler } from '../requests/handler.ts';
import { requestReader } from '../requests/request-reader.ts';
import { type ClientRequest, clientRequestOf, matchesHeader } from './client-request.ts';
import { FaultedRequest, failsPerResource, positionDelayMs } from './faulted-request.ts';
import { inMemoryJournal, type Journal, SharedJournal } from './journal.ts';
import { RequestLog } from './request-log.ts';
import { covers, overlaps, type RequestResource, type Struct } from './request-resources.ts';
import type { InstalledRule } from './rule.ts';
import { type RuleJournalEntry, RuleRegistry } from './rule-registry.ts';
import type { FaultRule } from './types.ts';

/**
 * A request reloads the rules that a local cluster shares when they are older than this, since a node that was paused
 * or unreachable has missed their changes.
 */
const MAX_RULES_AGE_MS = 1;
/**
 * The reload interval while there are no rules. With rules a timer polls too, because a removed rule must release its
 * delayed requests.
 */
const POLL_INTERVAL_MS = 250;
/** A rule without an API skips these, so that clients can connect and authenticate. */
const HANDSHAKES: ReadonlySet<string> = new Set(['ApiVersions', 'SaslHandshake', 'SaslAuthenticate']);
const NO_IDS: readonly number[] = [];
const NO_RULES: readonly InstalledRule[] = [];

export interface FaultInjectorOptions {
  /** Tells whether everybody may make disruptive calls (`--allow-control`). If so at the start, requests are recorded. */
  readonly allowsControl?: (() => boolean) | undefined;
  /** The file in which the brokers of a local cluster share their rules. */
  readonly journalPath?: string | undefined;
  /** Validated rules that are active from startup. */
  readonly rules?: readonly FaultRule[] | undefined;
}

function mayAffectFetches({ fields: { api = 'Fetch' }, action, definition }: InstalledRule): boolean {
  return action !== undefined && !definition.isOfFail && (api === 'Fetch' || api === 'ShareFetch');
}

/**
 * Injects faults by intercepting requests between the dispatcher and the handlers. Installed only while there is a rule
 * or requests are recorded.
 */
export class FaultInjector {
  readonly registry: RuleRegistry;
  /** Undefined when requests are not recorded. */
  readonly log: RequestLog | undefined;
  readonly isShared: boolean;
  readonly allowsControl: () => boolean;
  /** True when an earlier process of this node had recorded requests. */
  wasRestarted: boolean;
  readonly #context: PickNodeContext<'nodeId' | 'clock' | 'logger' | 'image'>;
  readonly #dispatcher: Dispatcher;
  readonly #journal: Journal<RuleJournalEntry>;
  #lastReadMs = 0;
  #timer: Timer | undefined;
  #hasFailed = false;
  #isClosed = false;

  constructor(
    context: PickNodeContext<'nodeId' | 'clock' | 'logger' | 'image'>,
    dispatcher: Dispatcher,
    purgatory: Purgatory,
    { allowsControl = () => false, journalPath, rules = [] }: FaultInjectorOptions,
  ) {
    const { nodeId, logger } = context;
    this.#context = context;
    this.#dispatcher = dispatcher;
    this.isShared = journalPath !== undefined;
    this.allowsControl = allowsControl;
    this.log = allowsControl() ? new RequestLog(nodeId) : undefined;
    this.#journal = journalPath === undefined ? inMemoryJournal() : new SharedJournal(journalPath);
    const onAdded = ({ id, state, isActive }: InstalledRule): void => {
      if (isActive) logger.warn(`fault ${id} is added: it ${state.description}`);
      this.#updateInterceptor();
    };
    this.registry = new RuleRegistry(this.#journal, nodeId, {
      added: (rule) => {
        onAdded(rule);
        // A fetch already in the purgatory would bypass the rule and get the next records.
        if (mayAffectFetches(rule))
          scheduleMicrotask(() => purgatory.completeAll(({ isClientFetch }) => isClientFetch === true));
      },
      removed: (rule) => {
        logger.warn(`fault ${rule.id} is removed`);
        for (const release of rule.releaseCallbacks) release();
        this.#updateInterceptor();
      },
      cleared: () => {
        this.log?.clear();
        this.wasRestarted = false;
      },
    });
    this.wasRestarted = this.registry.recordingBrokers.has(nodeId);
    for (const rule of this.registry.rules.values()) onAdded(rule);
    for (const add of rules) this.registry.write({ add });
    this.#updateInterceptor();
  }

  /** Removes all rules, and the recorded requests of all brokers that share them. */
  clear(): void {
    if (this.#isClosed) return;
    this.registry.catchUp();
    if (this.registry.rules.size + this.registry.recordingBrokers.size > 0) this.registry.write({ clear: true });
  }

  /** Releases the delayed requests. Later requests are not intercepted. */
  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#updateInterceptor();
    for (const rule of this.registry.rules.values()) {
      rule.isRemoved = true;
      for (const release of rule.releaseCallbacks) release();
    }
    this.log?.clear();
    this.#journal.close();
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  #updateInterceptor(): void {
    const hasRules = this.registry.rules.size > 0;
    if (this.#isClosed) this.#dispatcher.serve = serveRequest;
    else if (this.log !== undefined || hasRules) this.#dispatcher.serve = this.#serve;
    else this.#dispatcher.serve = this.isShared ? this.#pollAndServe : serveRequest;
    if (!this.isShared || !hasRules || this.#isClosed) return;
    this.#timer ??= this.#context.clock.schedule(POLL_INTERVAL_MS, () => this.#poll(), true);
  }

  #poll(): void {
    this.#timer = undefined;
    this.#syncRegistry(undefined);
    this.#updateInterceptor();
  }

  readonly #pollAndServe: ServeRequest = (handler, services, reader, context, sink) => {
    if (context.receivedAtMs - this.#lastReadMs > POLL_INTERVAL_MS && context.listener.type === 'broker') {
      this.#lastReadMs = context.receivedAtMs;
      this.#syncRegistry(undefined);
    }
    (this.registry.rules.size === 0 ? serveRequest : this.#serve)(handler, services, reader, context, sink);
  };

  /**
   * Appends an entry to the rule journal, or only catches up with it. Clients are served even when the shared file
   * fails.
   */
  #syncRegistry(entry: RuleJournalEntry | undefined): InstalledRule | undefined {
    try {
      if (entry !== undefined) return this.registry.write(entry);
      this.registry.catchUp();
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
    const isInternal = context.principal === THIS_NODE || classifyClient(clientId) === 'internal';
    if (
      context.listener.type !== 'broker' ||
      clientId === TEST_API_CLIENT_ID ||
      (isInternal && !this.registry.failCallRule(handler.name))
    ) {
      serveRequest(handler, services, reader, context, sink);
      return;
    }
    if (this.isShared && receivedAtMs - this.#lastReadMs > MAX_RULES_AGE_MS) {
      this.#lastReadMs = receivedAtMs;
      this.#syncRegistry(undefined);
    }
    const { buffer: frame, position } = reader;
    const decoded = handler.decode(reader, context);
    const body = decoded.body as Struct;
    const request = clientRequestOf(handler, services, body, context);
    const isClient = !isInternal && !isInterNodeRequest(request.api, request.version, body);
    const expectsResponse = body['acks'] !== 0;
    const triggered =
      this.registry.rules.size === 0 ? NO_RULES : this.#triggeredRules(handler, request, isClient, expectsResponse);
    if (isClient) this.#record(request, triggered);
    if (triggered !== NO_RULES && triggered.some(({ action }) => action !== undefined)) {
      const delayMs = positionDelayMs(request.api, triggered);
      if (delayMs !== undefined) services.diagnostics.onPositionBlocked(context.connection, delayMs);
      new FaultedRequest({ handler, services, context, sink, frame, request, expectsResponse }, triggered).run();
    } else if (handler.isForwardedVerbatim)
      serveRequest(handler, services, requestReader(services, frame, position), context, sink);
    else decoded.handle(services, sink);
  };

  #record(request: ClientRequest, triggered: readonly InstalledRule[]): void {
    if (this.log === undefined) return;
    const { nodeId, clock } = this.#context;
    if (!this.registry.recordingBrokers.has(nodeId)) this.#syncRegistry({ receive: true, by: nodeId });
    this.log.add(request, clock.nowMs(), triggered.length === 0 ? NO_IDS : triggered.map(({ id }) => id));
  }

  /**
   * Counts a request against the rules that it matches. When two rules would replace the response for a resource, only
   * the older one counts.
   */
  #triggeredRules(
    handler: RegisteredHandler,
    request: ClientRequest,
    isClient: boolean,
    expectsResponse: boolean,
  ): InstalledRule[] {
    const { nodeId } = this.#context;
    const triggered: InstalledRule[] = [];
    let unaffected = request.resources;
    for (const rule of this.registry.rules.values()) {
      const { fields, replacesResponse } = rule;
      // `isOfFail` marks a rule of the library's `fail()`, which also applies to inter-node requests.
      if (
        !rule.isActive ||
        !(rule.definition.isOfFail ? expectsResponse : isClient) ||
        !matchesHeader(fields, request, nodeId)
      )
        continue;
      if (fields.api === undefined && HANDSHAKES.has(request.api)) continue;
      const isSelected = (resource: RequestResource): boolean =>
        overlaps(fields, resource) && (covers(fields, resource) || this.#exists(fields));
      if (!(replacesResponse ? unaffected : request.resources).some(isSelected)) continue;
      // A `choose` entry records the match; the rule is returned only when the fault is to be applied.
      if (this.#syncRegistry({ choose: rule.id, by: nodeId }) === undefined) continue;
      triggered.push(rule);
      if (replacesResponse)
        unaffected = failsPerResource(rule, handler, request) ? unaffected.filter((it) => !covers(fields, it)) : [];
    }
    return triggered;
  }

  /** A request for all topics, or for all partitions of one, only matches those that exist. */
  #exists({ topic = '', partition = 0 }: FaultRule): boolean {
    return this.#context.image.topic(topic)?.partitions[partition] !== undefined;
  }
}
