/** Two secured nodes, ottla and Apache Kafka, and the comparison of their answers to any user on any listener. */

import { expect } from 'vitest';
import { METADATA_TOPIC_ID, ZERO_UUID } from '../../../../../src/common/base/uuid.ts';
import {
  type Acl,
  AclOperation,
  AclPattern,
  AclPermission,
  AclResource,
} from '../../../../../src/common/protocol/acls.ts';
import type { MetadataResponse } from '../../../../../src/common/protocol/messages/03-metadata.ts';
import {
  saslHandshakeRequest,
  saslHandshakeResponse,
} from '../../../../../src/common/protocol/messages/17-sasl-handshake.ts';
import type { ApiVersionsResponse } from '../../../../../src/common/protocol/messages/18-api-versions.ts';
import {
  saslAuthenticateRequest,
  saslAuthenticateResponse,
} from '../../../../../src/common/protocol/messages/36-sasl-authenticate.ts';
import { apis } from '../../../../../src/common/protocol/messages/all.ts';
import type { Fields } from '../../../../../src/common/protocol/schema.ts';
import type { KafkaRecording } from '../../../../support/kafka-recording.ts';
import { connectTo, type KafkaConnection } from '../../../../support/raw-client.ts';
import type { Body, RawRequest } from '../../../../support/side-by-side.ts';
import { until } from '../../../../support/wait.ts';

export type ListenerType = 'broker' | 'controller';
export const LISTENER_TYPES: readonly ListenerType[] = ['broker', 'controller'];

/** The super user. The nodes log in under this name, too. */
export const ADMIN = 'admin';
/** The user of the listeners without a login. */
export const ANONYMOUS = 'ANONYMOUS';
export const PASSWORD = 'secret';
export const CLUSTER_ID = 'MkU3OEVBNTcwNTJENDM2Qg';

/** The id that a request gives for a topic that does not exist. */
const UNKNOWN_TOPIC_ID = 'dW5rbm93bi10b3BpYy1pZA';

/** The ports of a node's four listeners, as distances from its first port. */
export const PORTS = { OPEN: 0, LOGIN: 1, CONTROLLER: 2, OPEN_CONTROLLER: 3 } as const;

export function apiOf(apiKey: number) {
  const api = apis.get(apiKey);
  if (api === undefined) throw new Error(`there is no API ${apiKey}`);
  return api;
}

/** An ACL that allows an operation to a user, from any host. A name that ends with `-` is a prefix. */
export function allow(
  user: string,
  operation: keyof typeof AclOperation,
  type: keyof typeof AclResource,
  resourceName: string,
): Acl {
  return {
    resourceType: AclResource[type],
    resourceName,
    patternType: resourceName.endsWith('-') ? AclPattern.PREFIXED : AclPattern.LITERAL,
    principal: `User:${user}`,
    host: '*',
    operation: AclOperation[operation],
    permissionType: AclPermission.ALLOW,
  };
}

export function deny(...rule: Parameters<typeof allow>): Acl {
  return { ...allow(...rule), permissionType: AclPermission.DENY };
}

export function creationOf(acl: Acl): Body {
  return { ...acl, resourcePatternType: acl.patternType };
}

export function filterOf(acl: Partial<Acl>): Body {
  return {
    resourceTypeFilter: acl.resourceType ?? AclResource.ANY,
    resourceNameFilter: acl.resourceName ?? null,
    patternTypeFilter: acl.patternType ?? AclPattern.ANY,
    principalFilter: acl.principal ?? null,
    hostFilter: acl.host ?? null,
    operation: acl.operation ?? AclOperation.ANY,
    permissionType: acl.permissionType ?? AclPermission.ANY,
  };
}

/**
 * One of the two nodes. A request may have the fields of all versions; those that its version lacks are left out. It gives the
 * name of a topic as `topicId`, and the comparison shows the name again. So both nodes get the same requests, and a response that
 * betrays an id differs from one that does not.
 */
export class Side {
  /** The ids and epochs of the transactional producers, by transactional id. */
  readonly producers = new Map<string, { producerId: number; producerEpoch: number }>();
  /** The ids of the members of classic groups, by group. */
  readonly members = new Map<string, string>();
  readonly tokenHmacs: Buffer[] = [];
  readonly #firstPort: number;
  readonly #connections = new Map<string, KafkaConnection>();
  readonly #topicIds = new Map<string, string>();
  readonly #topicNames = new Map<string, string>();
  #markCount = 0;

  constructor(firstPort: number) {
    this.#firstPort = firstPort;
  }

  /** The response, or the text of the error when the node closes the connection. */
  async ask<Response = unknown>(
    user: string,
    request: RawRequest,
    listener: ListenerType = 'broker',
  ): Promise<Response> {
    const [apiKey, version] = request;
    const api = apiOf(apiKey);
    const connection = await this.#connection(user, listener);
    return connection.send(api.request, api.response, version, this.bodyOf(request)).catch((error) => {
      if (!connection.isClosed) throw error;
      return String(error);
    }) as Promise<Response>;
  }

  bodyOf([apiKey, version, body]: RawRequest): Body {
    return this.#fit(apiOf(apiKey).request.fields, version, body);
  }

  /** Repeats a request until the JSON text of its response passes a check; by default, until it has no error. */
  askUntil<Response = unknown>(user: string, request: RawRequest, isDone = hasNoError, listener?: ListenerType) {
    let text = '';
    const probe = async () => {
      const response = await this.ask<Response>(user, request, listener);
      text = JSON.stringify(response);
      return isDone(text) && response;
    };
    return until(`${user} gets the expected ${apiOf(request[0]).response.name}`, probe, 60_000).catch((error) => {
      throw new Error(`${error.message}; the last response was ${text.slice(0, 2000)}`);
    });
  }

  /** The versions that a listener advertises and serves, oldest first, by API key. */
  async versions(listener: ListenerType): Promise<Map<number, number[]>> {
    const { apiKeys } = await this.ask<ApiVersionsResponse>(ADMIN, [18, 0, {}], listener);
    return new Map(
      apiKeys.map(({ apiKey, maxVersion }) => {
        const { min } = apiOf(apiKey).request.versions;
        return [apiKey, Array.from({ length: maxVersion - min + 1 }, (_, i) => min + i)];
      }),
    );
  }

  /** Waits until the broker has applied all that the controller has done. It applies ACLs last, so an ACL is the mark. */
  async settle(): Promise<void> {
    const mark = allow('mark', 'READ', 'TOPIC', `mark${this.#markCount++}`);
    await this.ask(ADMIN, [30, 3, { creations: [creationOf(mark)] }], 'controller');
    for (const listener of LISTENER_TYPES)
      await this.askUntil(ADMIN, [29, 3, filterOf(mark)], (text) => text.includes('User:mark'), listener);
  }

  async createAcls(acls: readonly Acl[]): Promise<void> {
    await this.askUntil(ADMIN, [30, 3, { creations: acls.map(creationOf) }]);
    await this.settle();
  }

  async deleteAcls(acls: readonly Partial<Acl>[]): Promise<void> {
    await this.askUntil(ADMIN, [31, 3, { filters: acls.map(filterOf) }]);
    await this.settle();
  }

  /** Creates those of the topics that do not exist, with one partition. */
  async createTopics(names: readonly string[]): Promise<void> {
    const topics = names.map((name) => ({ name, numPartitions: 1, replicationFactor: 1 }));
    await this.ask(ADMIN, [19, 7, { topics, timeoutMs: 60_000 }]);
    await this.settle();
    await this.learnTopicIds();
  }

  async learnTopicIds(): Promise<void> {
    for (const { name, topicId } of (await this.ask<MetadataResponse>(ADMIN, [3, 12, { topics: null }])).topics) {
      this.#topicIds.set(name ?? '', topicId);
      this.#topicNames.set(topicId, `id of ${name}`);
    }
  }

  /** A response without what differs between any two clusters. */
  comparable(value: unknown, leeway: Leeway, key = ''): unknown {
    if (value instanceof Buffer) return `<${value.length} bytes>`;
    if (Array.isArray(value)) {
      const elements = value.map((element) => this.comparable(element, leeway));
      return leeway.unordered?.includes(key) ? elements.sort(byJson) : elements;
    }
    if (typeof value === 'object' && value !== null) {
      const entries = Object.entries(value).map(([name, field]) => [name, this.comparable(field, leeway, name)]);
      return Object.fromEntries(entries);
    }
    if (key === 'port' && typeof value === 'number' && value >= this.#firstPort) return value - this.#firstPort;
    if (key === 'topicId' && typeof value === 'string' && ![ZERO_UUID, UNKNOWN_TOPIC_ID].includes(value))
      return this.#topicNames.get(value) ?? 'id of a new topic';
    if (leeway.own?.includes(key) && !NO_VALUE.has(value)) return '*';
    if (typeof value !== 'string') return value;
    // Kafka prints its whole request object there.
    return value
      .replace(/^Request .* needs (\w+) permission\.$/s, 'The request needs $1 permission.')
      .replace(MEMBER_ID, '*');
  }

  disconnect(): void {
    for (const connection of this.#connections.values()) connection.close();
    this.#connections.clear();
  }

  #fit(fields: Fields, version: number, body: Body): Body {
    const fitted: Record<string, unknown> = {};
    for (const [name, field] of Object.entries(fields)) {
      const value = body[name];
      if (value === undefined || version < field.versions.min || version > field.versions.max) continue;
      const inner = field.fields ?? field.element?.fields;
      if (name === 'topicId') fitted[name] = this.#topicId(String(value));
      else if (inner === undefined || value === null) fitted[name] = value;
      else if (Array.isArray(value)) fitted[name] = value.map((element) => this.#fit(inner, version, element));
      else fitted[name] = this.#fit(inner, version, value as Body);
    }
    return fitted;
  }

  #topicId(name: string): string {
    if (name === '__cluster_metadata') return METADATA_TOPIC_ID;
    return this.#topicIds.get(name) ?? UNKNOWN_TOPIC_ID;
  }

  async #connection(user: string, listener: ListenerType): Promise<KafkaConnection> {
    const known = this.#connections.get(`${user} ${listener}`);
    if (known?.isClosed === false) return known;
    const [open, login] = listener === 'broker' ? [PORTS.OPEN, PORTS.LOGIN] : [PORTS.OPEN_CONTROLLER, PORTS.CONTROLLER];
    const connection = await connectTo(`127.0.0.1:${this.#firstPort + (user === ANONYMOUS ? open : login)}`);
    this.#connections.set(`${user} ${listener}`, connection);
    if (user === ANONYMOUS) return connection;
    await connection.send(saslHandshakeRequest, saslHandshakeResponse, 1, { mechanism: 'PLAIN' });
    const authBytes = Buffer.from(`\0${user}\0${PASSWORD}`);
    const { errorCode } = await connection.send(saslAuthenticateRequest, saslAuthenticateResponse, 2, { authBytes });
    if (errorCode !== 0) throw new Error(`the login of ${user} failed with error ${errorCode}`);
    return connection;
  }
}

const NO_VALUE = new Set<unknown>([null, '', 0, -1, ZERO_UUID]);
/** The id that a broker gives to a member of a classic group. */
const MEMBER_ID = /^raw-[0-9a-f-]{36}$/;

function hasNoError(text: string): boolean {
  return text.startsWith('{') && !/"errorCode":[^0]/.test(text);
}

function byJson(a: unknown, b: unknown): number {
  return JSON.stringify(a) < JSON.stringify(b) ? -1 : 1;
}

/** The differences that two right answers may have. */
export interface Leeway {
  /** The arrays that Kafka fills from a hash table, or shuffles. */
  readonly unordered?: readonly string[];
  /** The fields with times, paths and random ids. The comparison still sees whether they are set. */
  readonly own?: readonly string[];
}

export interface Sides {
  readonly ours: Side;
  readonly theirs: Side;
  readonly recording: KafkaRecording;
}

/** Notes a response for the comparison, and returns it. */
export type Note = <T>(what: string, response: T, leeway?: Leeway) => T;
export type Script = (side: Side, note: Note) => Promise<void>;

async function notesOf(side: Side, script: Script): Promise<[what: string, response: unknown][]> {
  const notes: [string, unknown][] = [];
  await script(side, (what, response, leeway = {}) => {
    notes.push([what, side.comparable(response, leeway)]);
    return response;
  });
  return notes;
}

/** Runs a script against both nodes, and expects that it notes the same responses. */
export async function expectSame({ ours, theirs, recording }: Sides, script: Script): Promise<void> {
  const [ourNotes, theirNotes] = await Promise.all([notesOf(ours, script), recording(() => notesOf(theirs, script))]);
  expect(theirNotes.length).toBeGreaterThan(0);
  for (const [i, [what, response]] of theirNotes.entries()) expect.soft(ourNotes[i]?.[1], what).toEqual(response);
  expect(ourNotes.length).toBe(theirNotes.length);
}
