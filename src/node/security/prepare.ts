/**
 * Prepares security for a broker that `ottla serve` or `startBroker` starts. A broker that was never secured loads only
 * this file.
 */
import { join } from 'node:path';
import { SECURITY_FILE_NAMES } from '../../common/base/system/files/safe-removal.ts';
import { dataDirsOf } from '../../common/configs/log-dirs.ts';
import { isSecured, type SecurityFlags } from '../../common/security/setup/security-options.ts';
import type { BrokerView } from '../../server/broker/broker-view.ts';
import type { BrokerEnvironment } from '../../server/broker/index.ts';
import type { SecuredBroker } from './secure-broker.ts';
import type { AllowedDowngrade } from './security-state.ts';

export interface SecurityRequest {
  readonly flags: SecurityFlags;
  readonly downgrade: AllowedDowngrade;
  /** The users in `flags` whose credentials in the metadata log are left as they are, even if they were deleted. */
  readonly unchangedUsers?: readonly string[] | undefined;
  /** Host names for the certificate, in addition to those of the listeners. */
  readonly extraHosts?: readonly string[];
  /** A listener that only the launcher of a cluster uses. */
  readonly launcherListener?: string | undefined;
}

export type SecurityEnvironment = Pick<BrokerEnvironment, 'fileSystem' | 'clock' | 'random'>;

/**
 * Returns undefined for a broker that is not secured and never was. Throws KafkaError INVALID_CONFIG or
 * KAFKA_STORAGE_ERROR.
 */
export async function prepareSecurity(
  properties: ReadonlyMap<string, string>,
  request: SecurityRequest,
  environment: SecurityEnvironment,
): Promise<SecuredBroker | undefined> {
  const { state, server } = SECURITY_FILE_NAMES;
  const wasSecured = dataDirsOf(properties).some((directory) =>
    [state, server].some((name) => environment.fileSystem.exists(join(directory, name))),
  );
  const mayBeSecured =
    Boolean(properties.get('authorizer.class.name')) ||
    /SASL|SSL/i.test(`${properties.get('listeners')} ${properties.get('listener.security.protocol.map')}`);
  if (!isSecured(request.flags) && !wasSecured && !mayBeSecured) return undefined;
  const { secureBroker } = await import('./secure-broker.ts');
  return secureBroker(properties, request, environment);
}

/** The warning for a broker that is less secure than its data directory was before; undefined when there is none. */
export function securityDowngradeWarning(
  { node, hasAcls }: BrokerView,
  secured: SecuredBroker | undefined,
): string | undefined {
  if (secured !== undefined) return secured.downgradeWarning();
  // An Apache Kafka data directory has no security state file, but stored ACLs imply an authorizer.
  if (!hasAcls()) return undefined;
  return `${node.logDirs[0]} has ACLs, but this start has no authorizer, so anyone who can reach the port has full access`;
}
