import { transactionalIds } from '../../admin/inspect/transactions.ts';
import { listGroups } from '../../client/admin/groups/list-groups.ts';
import { fenceProducers } from '../../client/admin/transactions.ts';
import type { KafkaClient } from '../../client/index.ts';
import { SCHEMAS_TOPIC } from '../../common/base/internal-topics.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { deleteEmptyGroups, deleteTopicsAndWait } from './changes.ts';
import { withClusterLock } from './cluster-lock.ts';
import { abortOwnedTransactions, clearOwnedGroups } from './external-cluster/owned-groups.ts';
import { needsOttlaBrokerError } from './external-cluster/unsupported.ts';
import { checkOptions, formatInput } from './options.ts';
import { FullDiskError, findFullDisks, freeDiskSpace } from './records/full-disks.ts';
import { removeOwnedRecords, removeRecords } from './records/removal.ts';
import { removePendingMarker } from './seeds/store/pending.ts';
import type { TestApiSession } from './session.ts';

/** A cluster needs up to 9 s to notice a killed broker, and then its partitions and groups move. */
const FAILOVER_TIMEOUT = { timeoutMs: 30_000 };

/** Options of `clear`. */
export interface ClearOptions {
  /**
   * True to remove the Schema Registry's schemas too. Ids restart at 1, so serializers that cache ids must be
   * recreated. The default is false.
   */
  readonly schemas?: boolean;
  /** True to write the seeds and the initial records of the `topics` option again afterwards. The default is false. */
  readonly reseed?: boolean;
}

/** Throws KafkaError INVALID_REQUEST for wrong arguments of `clear`. */
export function checkClearOptions(options: ClearOptions): void {
  if (typeof options !== 'object') {
    const problem = `clear affects all topics and takes only { schemas, reseed }, received ${JSON.stringify(options)}`;
    throw new KafkaError('INVALID_REQUEST', problem);
  }
  checkOptions('clear', options, ['schemas', 'reseed']);
  if (typeof (options.reseed ?? false) !== 'boolean')
    throw new KafkaError('INVALID_REQUEST', `reseed must be true or false, received ${formatInput(options.reseed)}`);
}

/**
 * Removes the faults, the records of all non-internal topics, and all empty groups. Schemas are kept by default,
 * because serializers cache their ids. On an external cluster (OTTLA_USE) it touches only resources that this test run
 * owns.
 */
export async function clear(session: TestApiSession, options: ClearOptions): Promise<void> {
  session.checkOpen();
  const { external } = session.target;
  if (external !== undefined && options.schemas) throw needsOttlaBrokerError(external, 'clearing the schemas');
  await withClusterLock(session, async () => {
    if (options.reseed) await (await import('./seeds/reseed.ts')).reseed(session, options);
    else await session.withClient((client) => clearData(session, client, options));
    // Resets the diagnostics, so that the doctor does not report the deleted records or seeded offsets as problems.
    if (external === undefined) await clearFaultsAndDiagnostics(session);
    // A restart must not resume the pending seeds of an earlier call.
    removePendingMarker(session.target);
  });
}

/** A broker that cannot be reached by HTTP has no faults: it has just stopped, or it never got any. */
async function clearFaultsAndDiagnostics({ target }: TestApiSession): Promise<void> {
  await Promise.allSettled(target.brokers().map(({ operations }) => operations.resetTestState()));
}

/** {@link clear} without writing the seeds (test fixtures) again. */
export async function clearData(
  session: TestApiSession,
  client: KafkaClient,
  { schemas, keepsFaults = false }: ClearOptions & { readonly keepsFaults?: boolean },
): Promise<void> {
  const { target } = session;
  if (target.external !== undefined) {
    await abortOwnedTransactions(client, target, target.external);
    await Promise.all([removeOwnedRecords(session), clearOwnedGroups(client, target, target.external)]);
    return;
  }
  const [disks] = await Promise.all([findFullDisks(session), keepsFaults || clearFaultsAndDiagnostics(session)]);
  await freeDiskSpace(session, disks);
  try {
    // This queries every broker, so it also waits until the cluster has detected a killed one.
    await abortTransactions(client);
    // The Schema Registry detects that its topic was recreated, and resets.
    const clearSchemas = deleteTopicsAndWait(client, schemas ? [SCHEMAS_TOPIC] : []);
    await Promise.all([removeRecords(session, client), clearGroups(client), clearSchemas]);
  } catch (error) {
    const stillFull = await findFullDisks(session, disks);
    if (!(error instanceof KafkaError) || stillFull.length === 0) throw error;
    throw new FullDiskError('not everything is cleared', stillFull, error);
  }
}

/** A transaction that a test has left open would hide all records of the next test from read_committed consumers. Returns the ids. */
export async function abortTransactions(client: KafkaClient): Promise<string[]> {
  const ids = await transactionalIds(client, { states: ['Ongoing'], ...FAILOVER_TIMEOUT });
  if (ids.length > 0) throwFirst([...(await fenceProducers(client, ids)).values()]);
  return ids;
}

async function clearGroups(client: KafkaClient): Promise<void> {
  const { groups, errors } = await listGroups(client, { states: ['Empty'], ...FAILOVER_TIMEOUT });
  throwFirst(errors);
  await deleteEmptyGroups(
    client,
    groups.map(({ groupId }) => groupId),
  );
}

function throwFirst(results: readonly unknown[]): void {
  for (const result of results) if (result instanceof KafkaError) throw result;
}
