import { getOrInsert } from '../../common/base/get-or-insert.ts';
import type { Uuid } from '../../common/base/uuid.ts';
import { AclIndex } from '../../common/security/acls/acl-index.ts';
import type { ChangedPart } from './metadata-delta.ts';
import {
  type MetadataRecord,
  type MetadataRecordBody,
  type MetadataRecordOf,
  metadataRecord,
} from './metadata-record.ts';

/** One part of a quota's entity, e.g. type `user` and name `alice`. The name null is the default of the type. */
export interface QuotaEntityPart {
  readonly entityType: string;
  readonly entityName: string | null;
}

/** The quotas of one entity. */
export interface ClientQuota {
  readonly entity: readonly QuotaEntityPart[];
  /** Quota key (for example `producer_byte_rate`) -> value. */
  readonly quotas: ReadonlyMap<string, number>;
}

export type ScramCredentialData = MetadataRecordBody<'UserScramCredentialRecord'>;
export type AccessControlEntry = MetadataRecordBody<'AccessControlEntryRecord'>;
export type DelegationTokenData = MetadataRecordBody<'DelegationTokenRecord'>;

/** The record types that SecurityImage handles. */
export type SecurityRecord = Extract<
  MetadataRecord,
  {
    type:
      | 'ClientQuotaRecord'
      | 'UserScramCredentialRecord'
      | 'RemoveUserScramCredentialRecord'
      | 'AccessControlEntryRecord'
      | 'RemoveAccessControlEntryRecord'
      | 'DelegationTokenRecord'
      | 'RemoveDelegationTokenRecord';
  }
>;

/** Client quotas, SCRAM credentials, ACLs and delegation tokens, stored as they are in the records. */
export class SecurityImage {
  #quotas = new Map<string, { entity: readonly QuotaEntityPart[]; quotas: Map<string, number> }>();
  #scramCredentials = new Map<string, ScramCredentialData>();
  #acls = new Map<Uuid, AccessControlEntry>();
  #aclIndex: AclIndex<AccessControlEntry> | undefined;
  #delegationTokens = new Map<string, DelegationTokenData>();

  clientQuotas(): IterableIterator<ClientQuota> {
    return this.#quotas.values();
  }

  /** The quotas of one entity; its parts may be in any order. */
  clientQuota(entity: readonly QuotaEntityPart[]): ClientQuota | undefined {
    return this.#quotas.get(entityKey(entity));
  }

  scramCredentials(): IterableIterator<ScramCredentialData> {
    return this.#scramCredentials.values();
  }

  /** @param mechanism 1 SCRAM-SHA-256, 2 SCRAM-SHA-512 */
  scramCredential(user: string, mechanism: number): ScramCredentialData | undefined {
    return this.#scramCredentials.get(scramKey(user, mechanism));
  }

  /** ACLs by id. */
  get acls(): ReadonlyMap<Uuid, AccessControlEntry> {
    return this.#acls;
  }

  /** Built lazily, then updated with each record. */
  get aclIndex(): Omit<AclIndex<AccessControlEntry>, 'add' | 'delete'> {
    this.#aclIndex ??= new AclIndex(this.#acls.values());
    return this.#aclIndex;
  }

  /** Delegation tokens by token id. */
  get delegationTokens(): ReadonlyMap<string, DelegationTokenData> {
    return this.#delegationTokens;
  }

  clone(): SecurityImage {
    const copy = new SecurityImage();
    for (const [key, { entity, quotas }] of this.#quotas) copy.#quotas.set(key, { entity, quotas: new Map(quotas) });
    copy.#scramCredentials = new Map(this.#scramCredentials);
    copy.#acls = new Map(this.#acls);
    copy.#delegationTokens = new Map(this.#delegationTokens);
    return copy;
  }

  /** Applies a record and returns the part that it changed. Only MetadataImage calls it. */
  apply(record: SecurityRecord): ChangedPart {
    switch (record.type) {
      case 'ClientQuotaRecord':
        this.#applyQuota(record.body);
        return 'clientQuotas';
      case 'UserScramCredentialRecord':
        this.#scramCredentials.set(scramKey(record.body.name, record.body.mechanism), copyBuffers(record.body));
        return 'scramCredentials';
      case 'RemoveUserScramCredentialRecord':
        this.#scramCredentials.delete(scramKey(record.body.name, record.body.mechanism));
        return 'scramCredentials';
      case 'AccessControlEntryRecord':
        this.#removeAcl(record.body.id);
        this.#acls.set(record.body.id, record.body);
        this.#aclIndex?.add(record.body);
        return 'acls';
      case 'RemoveAccessControlEntryRecord':
        this.#removeAcl(record.body.id);
        return 'acls';
      case 'DelegationTokenRecord':
        this.#delegationTokens.set(record.body.tokenId, record.body);
        return 'delegationTokens';
      case 'RemoveDelegationTokenRecord':
        this.#delegationTokens.delete(record.body.tokenId);
        return 'delegationTokens';
    }
  }

  #removeAcl(id: Uuid): void {
    const acl = this.#acls.get(id);
    if (acl !== undefined) this.#aclIndex?.delete(acl);
    this.#acls.delete(id);
  }

  #applyQuota(record: MetadataRecordBody<'ClientQuotaRecord'>): void {
    const key = entityKey(record.entity);
    const entry = getOrInsert(this.#quotas, key, () => ({ entity: record.entity, quotas: new Map() }));
    if (record.remove) entry.quotas.delete(record.key);
    else entry.quotas.set(record.key, record.value);
    if (entry.quotas.size === 0) this.#quotas.delete(key);
  }

  /** Quota records for a snapshot. */
  quotaRecords(): MetadataRecord[] {
    const records: MetadataRecordOf<'ClientQuotaRecord'>[] = [];
    for (const { entity, quotas } of this.#quotas.values()) {
      for (const [key, value] of quotas) {
        records.push(metadataRecord('ClientQuotaRecord', { entity, key, value, remove: false }));
      }
    }
    return records;
  }

  /** Records of ACLs, SCRAM credentials and delegation tokens for a snapshot. */
  otherRecords(): MetadataRecord[] {
    return [
      ...[...this.#acls.values()].map((body) => metadataRecord('AccessControlEntryRecord', body)),
      ...[...this.#scramCredentials.values()].map((body) => metadataRecord('UserScramCredentialRecord', body)),
      ...[...this.#delegationTokens.values()].map((body) => metadataRecord('DelegationTokenRecord', body)),
    ];
  }
}

function entityKey(entity: readonly QuotaEntityPart[]): string {
  const parts = entity.map(({ entityType, entityName }) => [entityType, entityName]);
  return JSON.stringify(parts.sort((a, b) => ((a[0] ?? '') < (b[0] ?? '') ? -1 : 1)));
}

function scramKey(user: string, mechanism: number): string {
  return `${mechanism}:${user}`;
}

// Decoded bytes are views into the received frame. The copies let the frame be freed while the credential is kept.
function copyBuffers(credential: ScramCredentialData): ScramCredentialData {
  return {
    ...credential,
    salt: Buffer.from(credential.salt),
    storedKey: Buffer.from(credential.storedKey),
    serverKey: Buffer.from(credential.serverKey),
  };
}
