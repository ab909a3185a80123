/** The consent to calls that destroy data or disturb clients. The launcher stores it at the start, and the nodes read it for each call. */
import { parseObject } from '../base/json-object.ts';
import type { Random } from '../base/random.ts';
import { OWNER_ONLY } from '../base/system/files/safe-removal.ts';
import type { ClusterLayout } from './layout.ts';

export interface ControlConsent {
  /** True when everybody who may use the page may also make these calls. */
  readonly isForAll: boolean;
  /** The secret with which the process that started the cluster makes them in any case. */
  readonly key: string;
}

/** Undefined when a release without such calls has started the cluster. */
export function readConsent({ fileSystem, consentPath }: ClusterLayout): ControlConsent | undefined {
  if (!fileSystem.exists(consentPath)) return undefined;
  const { isForAll, key } = parseObject(fileSystem.readFile(consentPath).toString()) ?? {};
  return typeof key === 'string' ? { isForAll: isForAll === true, key } : undefined;
}

/** A running cluster keeps its key, and a consent that it has. */
export function writeConsent(layout: ClusterLayout, isForAll: boolean, isRunning: boolean, random: Random): void {
  const before = isRunning ? readConsent(layout) : undefined;
  const consent = {
    isForAll: isForAll || before?.isForAll === true,
    key: before?.key ?? random.bytes(24).toString('hex'),
  };
  layout.fileSystem.writeFileAtomically(layout.consentPath, JSON.stringify(consent), OWNER_ONLY);
}
