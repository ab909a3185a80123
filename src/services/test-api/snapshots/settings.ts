/** Restores feature levels, configs, ACLs, quotas, users and tokens from a snapshot, with admin requests. */

import { FeatureUpgradeType, updateFeatures } from '../../../client/admin/cluster/features.ts';
import {
  type AlterConfigOp,
  AlterConfigOpType,
  type ConfigResource,
  ConfigResourceType,
  incrementalAlterConfigs,
} from '../../../client/admin/configs.ts';
import { createAcls, deleteAcls } from '../../../client/admin/security/acls.ts';
import { describeDelegationTokens, expireDelegationToken } from '../../../client/admin/security/delegation-tokens.ts';
import { alterClientQuotas } from '../../../client/admin/security/quotas.ts';
import { alterUserScramCredentials } from '../../../client/admin/security/scram.ts';
import { ignoreKafkaError } from '../../../client/results.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import type { ResourceConfigValue } from '../../../server/broker/operations.ts';
import type { ClusterStateView, SnapshotContext } from './context.ts';
import { type ClusterSnapshot, diffMaps, keyBy, type MapDiff } from './snapshot.ts';

type SnapshotSettings = Pick<
  ClusterSnapshot,
  'features' | 'configs' | 'loggers' | 'acls' | 'quotas' | 'credentials' | 'tokens' | 'folders'
>;

export function settingsOf(view: ClusterStateView): SnapshotSettings {
  return {
    features: new Map(view.features),
    configs: keyBy(view.configs, ({ type, resource, name }) => [type, resource, name]),
    loggers: new Map(view.brokers.map(({ view: { nodeId, loggers } }) => [String(nodeId), loggers])),
    acls: keyBy(view.acls, (acl) => Object.values(acl)),
    quotas: keyBy(view.quotas, ({ entity, name }) => [entity, name]),
    credentials: keyBy(view.credentials, ({ user, mechanism }) => [user, mechanism]),
    tokens: new Map(view.tokenIds.map((id) => [id, true])),
    // The log directory of each replica.
    folders: keyBy(
      view.brokers.flatMap(({ view: { folders } }) => folders),
      ({ brokerId, topic, partition }) => [brokerId, topic, partition],
    ),
  };
}

/** Logger levels as BROKER_LOGGER configs, for the brokers that are in both maps. */
function loggerConfigs(
  loggers: ClusterSnapshot['loggers'],
  other: ClusterSnapshot['loggers'],
): [string, ResourceConfigValue][] {
  const values = [...loggers].flatMap(([resource, levels]) =>
    other.has(resource)
      ? levels.map(([name, value]) => ({ type: ConfigResourceType.BROKER_LOGGER, resource, name, value }))
      : [],
  );
  return [...keyBy(values, ({ type, resource, name }) => [type, resource, name])];
}

export async function restoreSettings(context: SnapshotContext, snapshot: ClusterSnapshot): Promise<void> {
  const apply = async <Value>(
    sectionOf: (settings: SnapshotSettings, other: SnapshotSettings) => ReadonlyMap<string, Value>,
    write: (context: SnapshotContext, diff: MapDiff<Value>) => Promise<void>,
  ): Promise<void> => {
    const diff = diffMaps(sectionOf(current, snapshot), sectionOf(snapshot, current));
    if (diff.set.size + diff.removed.size === 0) return;
    await write(context, diff);
    current = settingsOf(await context.refresh());
  };
  let current = settingsOf(context.view);
  // Configs are diffed only for topics in both the cluster and the snapshot. Others are created or deleted with their
  // configs, or left alone.
  const topics = new Set(context.view.topics.flatMap(({ name }) => (snapshot.topics.has(name) ? name : [])));
  const isShared = ([, { type, resource }]: [string, ResourceConfigValue]): boolean =>
    type !== ConfigResourceType.TOPIC || topics.has(resource);
  // Quotas go first, because they slow down these requests, too. Some configs depend on the feature levels.
  await apply(({ quotas }) => quotas, writeQuotas);
  await apply(
    ({ features }) => features,
    (_, diff) => writeFeatures(context, diff, current.features),
  );
  await apply(
    (settings, other) =>
      new Map([...[...settings.configs].filter(isShared), ...loggerConfigs(settings.loggers, other.loggers)]),
    writeConfigs,
  );
  await apply(({ acls }) => acls, writeAcls);
  await apply(({ credentials }) => credentials, writeCredentials);
  await apply(({ tokens }) => tokens, writeTokens);
}

type ChangesOf<Section extends keyof SnapshotSettings> =
  SnapshotSettings[Section] extends ReadonlyMap<string, infer Value> ? MapDiff<Value> : never;

async function writeFeatures(
  context: SnapshotContext,
  { set, removed }: MapDiff<number>,
  current: ClusterSnapshot['features'],
): Promise<void> {
  const levels = [...set, ...Array.from(removed.keys(), (name) => [name, 0] as const)];
  // A level may depend on another one, so a rejected change gets a second attempt after the others.
  const rejected: (readonly [string, number])[] = [];
  for (const round of [levels, rejected]) {
    for (const [name, maxVersionLevel] of round) {
      const { UPGRADE, SAFE_DOWNGRADE } = FeatureUpgradeType;
      const upgradeType = maxVersionLevel > (current.get(name) ?? 0) ? UPGRADE : SAFE_DOWNGRADE;
      const error = (
        await updateFeatures(await context.client(), new Map([[name, { maxVersionLevel, upgradeType }]]))
      ).get(name);
      if (round === rejected) context.warnIfRejected(`the level ${maxVersionLevel} of the feature ${name}`, error);
      else if (error !== undefined) rejected.push([name, maxVersionLevel]);
    }
  }
}

async function writeConfigs(context: SnapshotContext, { set, removed }: ChangesOf<'configs'>): Promise<void> {
  const alterations = new Map<string, { resource: ConfigResource; ops: AlterConfigOp[] }>();
  const add = ({ type, resource: name }: ResourceConfigValue, op: AlterConfigOp): void =>
    void getOrInsert(alterations, `${type} ${name}`, () => ({ resource: { type, name }, ops: [] })).ops.push(op);
  for (const config of set.values()) add(config, { name: config.name, op: AlterConfigOpType.SET, value: config.value });
  for (const config of removed.values()) add(config, { name: config.name, op: AlterConfigOpType.DELETE, value: null });
  const all = [...alterations.values()];
  const client = await context.client();
  const errors = await incrementalAlterConfigs(client, all);
  // Changes are atomic per resource, so retry them one by one: a rejected config must not block the others.
  for (const { resource, ops } of all.filter((_, i) => errors[i] !== undefined)) {
    for (const op of ops) {
      const [error] = await incrementalAlterConfigs(client, [{ resource, ops: [op] }]);
      context.warnIfRejected(`the config ${op.name} of ${safeLine(resource.name) || 'the cluster'}`, error);
    }
  }
}

async function writeAcls(context: SnapshotContext, { set, removed }: ChangesOf<'acls'>): Promise<void> {
  const client = await context.client();
  const created = set.size === 0 ? [] : await createAcls(client, [...set.values()]);
  const deleted = removed.size === 0 ? [] : await deleteAcls(client, [...removed.values()]);
  for (const result of [...created, ...deleted])
    if (result instanceof KafkaError) context.warnIfRejected('an ACL', result);
}

async function writeQuotas(context: SnapshotContext, { set, removed }: ChangesOf<'quotas'>): Promise<void> {
  const alterations = new Map<string, { entity: Map<string, string | null>; ops: Map<string, number | null> }>();
  for (const [key, { entity, name, value }] of [...set, ...removed]) {
    const { ops } = getOrInsert(alterations, JSON.stringify(entity), () => ({
      entity: new Map(entity),
      ops: new Map(),
    }));
    ops.set(name, set.has(key) ? value : null);
  }
  for (const error of await alterClientQuotas(await context.client(), [...alterations.values()]))
    context.warnIfRejected('a quota', error);
}

/** A request may name a user only once, so each mechanism has its own. */
async function writeCredentials(context: SnapshotContext, { set, removed }: ChangesOf<'credentials'>): Promise<void> {
  for (const mechanism of new Set(Array.from([...set.values(), ...removed.values()], (it) => it.mechanism))) {
    const upsertions = [...set.values()].flatMap(({ salt, keys, ...credential }) =>
      credential.mechanism === mechanism
        ? { ...credential, salt: Buffer.from(salt, 'base64'), storedKeys: Buffer.from(keys, 'base64') }
        : [],
    );
    const deletions = [...removed.values()].filter((credential) => credential.mechanism === mechanism);
    for (const [user, error] of await alterUserScramCredentials(await context.client(), upsertions, deletions))
      context.warnIfRejected(`the password of the user ${safeLine(user)}`, error);
  }
}

/** Only the owner and the renewers of a token may expire it, and an expired token cannot be recreated. */
async function writeTokens(context: SnapshotContext, { set, removed }: ChangesOf<'tokens'>): Promise<void> {
  const client = await context.client();
  for (const tokenId of set.keys())
    context.warnings.push(`the delegation token ${tokenId} has expired, and cannot be restored`);
  const tokens = removed.size === 0 ? [] : await ignoreKafkaError(describeDelegationTokens(client));
  for (const tokenId of removed.keys()) {
    const hmac = tokens?.find((token) => token.tokenId === tokenId)?.hmac;
    if (hmac === undefined || (await ignoreKafkaError(expireDelegationToken(client, hmac))) === undefined)
      context.warnings.push(
        `the delegation token ${tokenId} stays, because only its owner and its renewers may expire it`,
      );
  }
}
