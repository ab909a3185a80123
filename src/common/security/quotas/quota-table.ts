import { createHash } from 'node:crypto';
import { getOrInsert } from '../../base/get-or-insert.ts';
import type { QuotaUsage } from './rates.ts';

export type QuotaKey =
  | 'producer_byte_rate'
  | 'consumer_byte_rate'
  | 'request_percentage'
  | 'controller_mutation_rate'
  | 'connection_creation_rate';

/** A name, null for the default of its type, or undefined when the entity has no part of that type. */
export type EntityName = string | null | undefined;

/** The clients that a quota is set for. */
export interface QuotaEntity {
  readonly user?: EntityName;
  readonly clientId?: EntityName;
  readonly ip?: EntityName;
}

/** One configured quota. */
export interface Quota {
  readonly key: QuotaKey;
  readonly entity: QuotaEntity;
  /** The address that `entity.ip` stands for, in Java's form. The entity may have another form, or a host name. */
  readonly address?: string | undefined;
  /** The amount per second. */
  readonly limit: number;
}

/** A quota with its throttling statistics on this node. */
export interface QuotaWithStats extends Quota {
  throttleCount: number;
  throttleTimeMs: number;
}

/** The quota of a client, and the combined usage of all clients that share it. */
export interface QuotaSensor {
  readonly quota: QuotaWithStats;
  readonly usage: QuotaUsage;
}

/** Clients choose their ids, so a table keeps at most twice this number of usages. */
const USAGES_PER_GENERATION = 5000;
const MAX_KEY_LENGTH = 200;

/** The quotas of one type, and their usage. */
export class QuotaTable {
  readonly #newUsage: () => QuotaUsage;
  /** Quotas by user or address, and then by client id. */
  #quotas = new Map<EntityName, Map<EntityName, QuotaWithStats>>();
  #usages = new Map<string, QuotaUsage>();
  /** A usage moves back from here when it is needed. The others are dropped when `#usages` is full again. */
  #olderUsages = new Map<string, QuotaUsage>();

  constructor(newUsage: () => QuotaUsage) {
    this.#newUsage = newUsage;
  }

  get isEmpty(): boolean {
    return this.#quotas.size === 0;
  }

  /** Replaces all quotas. The recorded usage is kept, so the new limits apply to it immediately. */
  replace(quotas: readonly Quota[]): void {
    const before = this.#quotas;
    this.#quotas = new Map();
    for (const quota of quotas) {
      const { clientId } = quota.entity;
      const userOrIp = userOrIpOf(quota);
      const withStats = { throttleCount: 0, throttleTimeMs: 0, ...before.get(userOrIp)?.get(clientId), ...quota };
      getOrInsert(this.#quotas, userOrIp, () => new Map()).set(clientId, withStats);
    }
    if (!this.isEmpty) return;
    this.#usages.clear();
    this.#olderUsages.clear();
  }

  /** True when the entity still has this limit. */
  has(quota: Quota): boolean {
    return this.#quotas.get(userOrIpOf(quota))?.get(quota.entity.clientId)?.limit === quota.limit;
  }

  *quotas(): Generator<QuotaWithStats> {
    for (const byClientId of this.#quotas.values()) yield* byClientId.values();
  }

  /**
   * Finds the most specific quota of a client (KIP-55). Clients share a sensor when they are equal in the components of
   * the quota's entity. So a default gives each user, client id or address its own sensor.
   * @param userOrIp a user, or an address
   */
  sensorFor(userOrIp: string, clientId = ''): QuotaSensor | undefined {
    if (this.isEmpty) return undefined;
    const quota = this.#find(userOrIp, clientId) ?? this.#find(null, clientId) ?? this.#find(undefined, clientId);
    if (quota === undefined) return undefined;
    const { entity } = quota;
    const sensorUserOrIp = entity.user === undefined && entity.ip === undefined ? '' : userOrIp;
    const key = `${sensorUserOrIp.length}:${sensorUserOrIp}${entity.clientId === undefined ? '' : clientId}`;
    const shortKey = key.length > MAX_KEY_LENGTH ? createHash('sha256').update(key).digest('base64') : key;
    return { quota, usage: this.#usageOf(shortKey) };
  }

  #find(userOrIp: EntityName, clientId: string): QuotaWithStats | undefined {
    const byClientId = this.#quotas.get(userOrIp);
    // The default of client ids does not apply to a client without one (ClientQuotaManager.findQuota).
    const specific = clientId === '' ? undefined : (byClientId?.get(clientId) ?? byClientId?.get(null));
    return specific ?? byClientId?.get(undefined);
  }

  #usageOf(key: string): QuotaUsage {
    const recent = this.#usages.get(key);
    if (recent !== undefined) return recent;
    const usage = this.#olderUsages.get(key) ?? this.#newUsage();
    if (this.#usages.size >= USAGES_PER_GENERATION) {
      this.#olderUsages = this.#usages;
      this.#usages = new Map();
    }
    this.#usages.set(key, usage);
    return usage;
  }
}

function userOrIpOf({ entity: { user, ip }, address }: Quota): EntityName {
  return ip === undefined ? user : (address ?? ip);
}

export function recordAndGetThrottleTimeMs({ quota, usage }: QuotaSensor, amount: number, nowMs: number): number {
  usage.record(amount, quota.limit, nowMs);
  return usage.throttleTimeMs(quota.limit, nowMs);
}

export function recordThrottle(quota: QuotaWithStats, throttleTimeMs: number): void {
  quota.throttleCount++;
  quota.throttleTimeMs += throttleTimeMs;
}
