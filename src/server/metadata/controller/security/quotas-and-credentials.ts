import { createHash, createHmac } from 'node:crypto';
import { isIP } from 'node:net';
import { invalidRequest, KafkaError } from '../../../../common/base/kafka-error.ts';
import { IP_QUOTA_CONFIGS, USER_AND_CLIENT_QUOTA_CONFIGS } from '../../../../common/configs/client-metrics-configs.ts';
import type { ConfigDefinition } from '../../../../common/configs/config-definition.ts';
import type {
  AlterClientQuotasRequest,
  AlterClientQuotasResponseInput,
} from '../../../../common/protocol/messages/49-alter-client-quotas.ts';
import type {
  AlterUserScramCredentialsRequest,
  AlterUserScramCredentialsResponseInput,
} from '../../../../common/protocol/messages/51-alter-user-scram-credentials.ts';
import { type MetadataRecord, metadataRecord } from '../../metadata-record.ts';
import type { QuotaEntityPart } from '../../security-image.ts';
import { addRecords, apiError, type ControllerResult, type ControllerState } from '../controller-state.ts';

/** The request, with those of its host names that resolve. */
export type QuotaAlterations = AlterClientQuotasRequest & { readonly resolvableHosts?: ReadonlySet<string> };

/** AlterClientQuotas (KIP-546): an entity gets all of its changes or none. */
export function processAlterClientQuotas(
  state: ControllerState,
  request: QuotaAlterations,
): ControllerResult<AlterClientQuotasResponseInput> {
  const records: MetadataRecord[] = [];
  const seen = new Set<string>();
  const entries = request.entries.map(({ entity, ops }) => {
    // When an entity type appears twice, the last one counts, as in Kafka.
    const parts = [...new Map(entity.map((part) => [part.entityType, part])).values()];
    try {
      const entityKey = parts.map(({ entityType, entityName }) => `${entityType}=${entityName ?? 'null'}`).join(', ');
      const keys = ops.map(({ key }) => key);
      if (seen.has(entityKey) || new Set(keys).size !== keys.length) {
        throw invalidRequest(`Ignoring duplicate entity ClientQuotaEntity(entries={${entityKey}})`);
      }
      seen.add(entityKey);
      const definitions = quotaDefinitions(parts, request.resolvableHosts);
      for (const { key, value, remove } of ops) {
        const current = state.image.security.clientQuota(parts)?.quotas.get(key);
        if (!remove) checkQuota(definitions, key, value);
        if (remove ? current === undefined : current === value) continue;
        const body = { entity: parts, key, value: remove ? 0 : value, remove };
        addRecords(records, [metadataRecord('ClientQuotaRecord', body)]);
      }
      return { entity: parts, errorMessage: null };
    } catch (error) {
      return { entity: parts, ...apiError(error) };
    }
  });
  return { records: request.validateOnly ? [] : records, response: { entries }, isAtomic: true };
}

/** The quotas that an entity can have. Throws KafkaError INVALID_REQUEST when the entity is not valid. */
function quotaDefinitions(
  entity: readonly QuotaEntityPart[],
  resolvableHosts: ReadonlySet<string> | undefined,
): readonly ConfigDefinition[] {
  if (entity.length === 0) throw invalidRequest('Invalid empty client quota entity');
  for (const { entityType, entityName } of entity) {
    if (!['user', 'client-id', 'ip'].includes(entityType)) {
      throw invalidRequest(`Unhandled client quota entity type: ${entityType}`);
    }
    if (entityName === '') throw invalidRequest(`Empty ${entityType} not supported`);
  }
  const ip = entity.find(({ entityType }) => entityType === 'ip');
  if (ip === undefined) return USER_AND_CLIENT_QUOTA_CONFIGS;
  if (entity.length > 1) {
    throw invalidRequest('Invalid quota entity combination, IP entity shouldnot be combined with User or ClientId');
  }
  if (ip.entityName !== null && !isAddress(ip.entityName) && resolvableHosts?.has(ip.entityName) !== true) {
    throw invalidRequest(`${ip.entityName} is not a valid IP or resolvable host.`);
  }
  return IP_QUOTA_CONFIGS;
}

function isAddress(text: string): boolean {
  return isIP(text) !== 0 || (/^\[.*\]$/.test(text) && isIP(text.slice(1, -1)) === 6);
}

const INTEGRAL_LIMITS: ReadonlyMap<string, number> = new Map([
  ['INT', 2 ** 31 - 1],
  ['LONG', 2 ** 63],
]);

function checkQuota(definitions: readonly ConfigDefinition[], key: string, value: number): void {
  const definition = definitions.find(({ name }) => name === key);
  if (definition === undefined) throw invalidRequest(`Invalid configuration key ${key}`);
  if (!(value > 0)) throw invalidRequest(`Quota ${key} must be greater than 0`);
  const limit = INTEGRAL_LIMITS.get(definition.type);
  if (limit === undefined) return;
  if (value > limit) throw invalidRequest(`Proposed value for ${key} is too large for a ${definition.type}.`);
  if (value % 1 > 1e-6) throw invalidRequest(`${key} cannot be a fractional value.`);
}

/** SCRAM mechanism number (KIP-554) -> hash algorithm. */
const SCRAM_HASHES: ReadonlyMap<number, string> = new Map([
  [1, 'sha256'],
  [2, 'sha512'],
]);
const MIN_ITERATIONS = 4096;
const MAX_ITERATIONS = 16_384;

/** AlterUserScramCredentials (KIP-554): a request may name each user only once. */
export function processAlterUserScramCredentials(
  state: ControllerState,
  request: AlterUserScramCredentialsRequest,
): ControllerResult<AlterUserScramCredentialsResponseInput> {
  const counts = new Map<string, number>();
  for (const { name } of [...request.deletions, ...request.upsertions]) counts.set(name, (counts.get(name) ?? 0) + 1);
  const records: MetadataRecord[] = [];
  const results: NonNullable<AlterUserScramCredentialsResponseInput['results']>[number][] = [];
  const change = (name: string, buildRecord: () => MetadataRecord): void => {
    const count = counts.get(name);
    if (count === undefined) return;
    counts.delete(name);
    try {
      const record = buildRecord();
      if (count > 1) {
        const message = 'A user credential cannot be altered twice in the same request';
        throw new KafkaError('DUPLICATE_RESOURCE', message);
      }
      addRecords(records, [record]);
      results.push({ user: name, errorMessage: null });
    } catch (error) {
      results.push({ user: name, ...apiError(error) });
    }
  };
  for (const { name, mechanism } of request.deletions) {
    change(name, () => {
      checkUserAndMechanism(name, mechanism);
      if (state.image.security.scramCredential(name, mechanism) === undefined) {
        throw new KafkaError('RESOURCE_NOT_FOUND', 'Attempt to delete a user credential that does not exist');
      }
      return metadataRecord('RemoveUserScramCredentialRecord', { name, mechanism });
    });
  }
  for (const upsertion of request.upsertions) change(upsertion.name, () => credentialRecord(upsertion));
  return { records, response: { results }, isAtomic: true };
}

function checkUserAndMechanism(name: string, mechanism: number): string {
  if (name === '') throw new KafkaError('UNACCEPTABLE_CREDENTIAL', 'Username must not be empty');
  const hash = SCRAM_HASHES.get(mechanism);
  if (hash === undefined) throw new KafkaError('UNSUPPORTED_SASL_MECHANISM', 'Unknown SCRAM mechanism');
  return hash;
}

type Upsertion = AlterUserScramCredentialsRequest['upsertions'][number];

/** The record contains keys that can verify the password, not the password itself (RFC 5802). */
function credentialRecord({
  name,
  mechanism: wireMechanism,
  iterations,
  salt,
  saltedPassword,
}: Upsertion): MetadataRecord {
  const keys = storedKeysIn(wireMechanism, saltedPassword);
  const mechanism = keys === undefined ? wireMechanism : -wireMechanism;
  const hash = checkUserAndMechanism(name, mechanism);
  if (iterations < MIN_ITERATIONS) throw new KafkaError('UNACCEPTABLE_CREDENTIAL', 'Too few iterations');
  if (iterations > MAX_ITERATIONS) throw new KafkaError('UNACCEPTABLE_CREDENTIAL', 'Too many iterations');
  const clientKey = createHmac(hash, saltedPassword).update('Client Key').digest();
  return metadataRecord('UserScramCredentialRecord', {
    name,
    mechanism,
    salt: Buffer.from(salt),
    storedKey: keys?.storedKey ?? createHash(hash).update(clientKey).digest(),
    serverKey: keys?.serverKey ?? createHmac(hash, saltedPassword).update('Server Key').digest(),
    iterations,
  });
}

/**
 * The test API's `restore` recreates credentials without knowing their passwords, also through a controller that serves
 * no HTTP. It sends the negated mechanism, which Apache Kafka rejects, and both keys in place of the salted password.
 */
function storedKeysIn(mechanism: number, bytes: Uint8Array): { storedKey: Buffer; serverKey: Buffer } | undefined {
  const hash = SCRAM_HASHES.get(-mechanism);
  const half = bytes.length / 2;
  if (hash === undefined || half !== createHash(hash).digest().length) return undefined;
  return { storedKey: Buffer.from(bytes.subarray(0, half)), serverKey: Buffer.from(bytes.subarray(half)) };
}
