/** All kinds of stored data. */
import { RELEASES } from '../builds.ts';
import { BROKER_KINDS } from './brokers.ts';
import { FINDING_KINDS } from './findings.ts';
import type { DataKind } from './kind.ts';
import { MANAGED_KINDS } from './managed.ts';
import { OLD_CLIENT_KINDS } from './old-clients.ts';
import { SECURITY_KINDS } from './security.ts';
import { SEED_KINDS } from './seeds.ts';

const KINDS = [
  ...BROKER_KINDS,
  ...OLD_CLIENT_KINDS,
  ...SEED_KINDS,
  ...FINDING_KINDS,
  ...SECURITY_KINDS,
  ...MANAGED_KINDS,
];

/** The kinds that a release writes. */
export function dataKindsOf(version: string): DataKind[] {
  const position = RELEASES.indexOf(version);
  const [upTo, from] = [RELEASES.slice(0, position + 1), RELEASES.slice(position)];
  return KINDS.filter(({ since = version, until = version }) => upTo.includes(since) && from.includes(until));
}
