/** The JSON types of fault injection rules and recorded requests. */

/** A request selector. A request must match all the given fields. */
export interface RequestChoice {
  /** Kafka's name of the API, such as `Produce`. */
  readonly api?: string | undefined;
  readonly topic?: string | undefined;
  /** A partition of `topic`. */
  readonly partition?: number | undefined;
  readonly group?: string | undefined;
  /** A transactional id that the request names. */
  readonly transactionalId?: string | undefined;
  readonly clientId?: string | undefined;
  /** The name of the authenticated user. */
  readonly user?: string | undefined;
  /** The id of the broker that gets the request. */
  readonly node?: number | undefined;
}

/** A fault injection rule. It applies one of `error`, `delayMs`, `disconnect` and `silence` to matching requests, or only counts them. */
export interface FaultRule extends RequestChoice {
  /** The number of matching requests that pass before the first hit. */
  readonly skip?: number | undefined;
  /** The maximum number of hits. The default is no limit. */
  readonly times?: number | undefined;
  /** The probability of a hit: above 0, and at most 1. */
  readonly chance?: number | undefined;
  /** Makes `chance` repeatable. The default is a random seed. */
  readonly seed?: number | undefined;
  /** The error to respond with: Kafka's name, such as `NOT_ENOUGH_REPLICAS`, a name that a client prints, or its code. */
  readonly error?: string | undefined;
  /** Delays the request, or with `when: 'after'` its response. */
  readonly delayMs?: number | undefined;
  /** True to close the connection instead of responding. */
  readonly disconnect?: boolean | undefined;
  /** True to send no response, and keep the connection open. */
  readonly silence?: boolean | undefined;
  /** `before` (the default) prevents the request from being processed. `after` processes it, and affects only the response. */
  readonly when?: 'before' | 'after' | undefined;
}

/** A rule as a user gives it: the code of its error may be a number. */
export type GivenRule = Omit<FaultRule, 'error'> & { readonly error?: string | number | undefined };

/** A rule that was added. Its `error` is Kafka's current name. */
export interface FaultState extends FaultRule {
  readonly id: number;
  /** The number of requests that the rule has hit, on all brokers together. */
  readonly hits: number;
  /** False once the rule has reached its limit in `times`. */
  readonly isActive: boolean;
  readonly description: string;
}

/** A rule with all the state that determines its future hits. */
export interface SavedRule {
  readonly id: number;
  readonly add: FaultRule;
  /**
   * True for a rule added by the library's `fail()`. It rejects whole requests, including inter-node ones; only the
   * test API is exempt.
   */
  readonly isOfFail?: boolean | undefined;
  /** The number of requests that it has matched so far. */
  readonly chosenCount: number;
}

/** Filters recorded requests. */
export interface RequestFilter extends RequestChoice {
  /** Returns only this many of the newest, even if older requests were evicted. */
  readonly last?: number | undefined;
}

/** A request that a client has sent. */
export interface RecordedRequest {
  /** The arrival time, in milliseconds since the Unix epoch. */
  readonly timestamp: number;
  readonly node: number;
  readonly api: string;
  readonly version: number;
  readonly clientId: string;
  /** `ANONYMOUS` without authentication. */
  readonly user: string;
  /** The first of `groups`, or null. */
  readonly group: string | null;
  readonly groups: string[];
  /** The first transactional id that it names; absent when it names none. */
  readonly transactionalId?: string | undefined;
  /** Empty when it asks for all topics. */
  readonly topics: string[];
  /** Only a commit has a `committedOffset`. */
  readonly partitions: { topic: string; partition: number; committedOffset?: number | undefined }[];
  /** The ids of the rules that have hit it. */
  readonly faults: number[];
}

/** The recorded requests of one broker. */
export interface RequestReport {
  readonly node: number;
  readonly requests: RecordedRequest[];
  /** The APIs in the filter whose oldest requests were evicted. */
  readonly truncatedApis: string[];
  /** True when a restart has lost recorded requests. */
  readonly wasRestarted: boolean;
  /** All brokers that may have got requests. */
  readonly receivers: number[];
}

/** The operations about faults; a part of `BrokerOperations`. Those with an id throw KafkaError RESOURCE_NOT_FOUND. */
export interface FaultOperations {
  /** The rule must already be validated. */
  addFault(rule: FaultRule): FaultState;
  /** Adds the rule of the library's `fail`, in place of the last one for this API. */
  failRequests(input: { readonly api: string; readonly errorName: string | number; readonly times: number }): void;
  /** Removes one rule, or all. Returns their last states. */
  removeFaults(input: { readonly id?: number | undefined }): FaultState[];
  /** The rules, oldest first. The broker first reads the changes that other brokers have made. */
  faults(): FaultState[];
  /** The state of a rule, as soon as it has `hits` or the time has passed. */
  awaitFault(input: { readonly id: number; readonly hits: number; readonly waitMs: number }): Promise<FaultState>;
  /** Throws KafkaError POLICY_VIOLATION when the broker records no requests. */
  requests(filter: RequestFilter): RequestReport;
}
