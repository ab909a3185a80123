/**
 * The permission for test API calls that destroy data or disrupt clients. The launcher stores it at startup, and the
 * nodes read it for each call.
 */
import { parseObject } from '../../common/base/json-object.ts';
import type { Random } from '../../common/base/random.ts';
import { OWNER_ONLY } from '../../common/base/system/files/safe-removal.ts';
import type { ClusterLayout } from './layout.ts';

export interface TestApiPermission {
  /** True when everybody who may use the web UI may also make these calls. */
  readonly isForAll: boolean;
  /** The secret with which the process that started the cluster makes them in any case. */
  readonly key: string;
}

/** Undefined when a release without such calls has started the cluster. */
export function readTestApiPermission({ fileSystem, permissionPath }: ClusterLayout): TestApiPermission | undefined {
  if (!fileSystem.exists(permissionPath)) return undefined;
  const { isForAll, key } = parseObject(fileSystem.readFile(permissionPath).toString()) ?? {};
  return typeof key === 'string' ? { isForAll: isForAll === true, key } : undefined;
}

/** A running cluster keeps its key, and a permission already granted is not revoked. */
export function writeTestApiPermission(
  layout: ClusterLayout,
  isForAll: boolean,
  isRunning: boolean,
  random: Random,
): void {
  const existing = isRunning ? readTestApiPermission(layout) : undefined;
  const permission = {
    isForAll: isForAll || existing?.isForAll === true,
    key: existing?.key ?? random.bytes(24).toString('hex'),
  };
  layout.fileSystem.writeFileAtomically(layout.permissionPath, JSON.stringify(permission), OWNER_ONLY);
}
