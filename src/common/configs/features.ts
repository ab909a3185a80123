/** Feature levels (KIP-584): the levels that ottla supports, and the levels of a new data directory. */

interface VersionRange {
  readonly min: number;
  readonly max: number;
}

export const METADATA_VERSION = 'metadata.version';
export const KRAFT_VERSION = 'kraft.version';
export const ELR_VERSION = 'eligible.leader.replicas.version';
export const GROUP_VERSION = 'group.version';
export const TRANSACTION_VERSION = 'transaction.version';
export const SHARE_VERSION = 'share.version';
export const STREAMS_VERSION = 'streams.version';

/** The lowest metadata.version, 3.3-IV3. */
export const MIN_METADATA_VERSION = 7;
/** metadata.version of Kafka 4.4.0, 4.4-IV2. */
export const LATEST_METADATA_VERSION = 33;

/**
 * The feature levels that this node implements. ApiVersions lists them in this order, which is Kafka's, and the
 * controller never raises a feature above them.
 */
export const SUPPORTED_FEATURES: ReadonlyMap<string, VersionRange> = new Map([
  [GROUP_VERSION, { min: 0, max: 1 }],
  [KRAFT_VERSION, { min: 0, max: 1 }],
  [METADATA_VERSION, { min: MIN_METADATA_VERSION, max: LATEST_METADATA_VERSION }],
  [SHARE_VERSION, { min: 0, max: 2 }],
  [STREAMS_VERSION, { min: 0, max: 1 }],
  [TRANSACTION_VERSION, { min: 0, max: 2 }],
  [ELR_VERSION, { min: 0, max: 1 }],
]);

/** The feature levels of a new data directory, in the order of the bootstrap snapshot. Level 0 is not written. */
export const BOOTSTRAP_FEATURE_LEVELS: ReadonlyMap<string, number> = new Map([
  [METADATA_VERSION, LATEST_METADATA_VERSION],
  [ELR_VERSION, 1],
  [GROUP_VERSION, 1],
  [SHARE_VERSION, 2],
  [STREAMS_VERSION, 1],
  [TRANSACTION_VERSION, 2],
]);

/** Converts the features of a registration to a map. */
export function featureRanges(
  features: readonly { name: string; minSupportedVersion: number; maxSupportedVersion: number }[],
): Map<string, VersionRange> {
  return new Map(
    features.map(({ name, minSupportedVersion, maxSupportedVersion }) => [
      name,
      { min: minSupportedVersion, max: maxSupportedVersion },
    ]),
  );
}

/** Lists the finalised levels outside `ranges` as texts for users; empty when there are none. */
export function unsupportedFeatureLevels(
  ranges: ReadonlyMap<string, VersionRange>,
  finalised: ReadonlyMap<string, number>,
): string[] {
  const problems: string[] = [];
  for (const [name, level] of finalised) {
    const range = ranges.get(name);
    if (level !== 0 && (range === undefined || level < range.min || level > range.max)) {
      problems.push(`${name}=${level}${range === undefined ? '' : ` (supported: ${range.min}-${range.max})`}`);
    }
  }
  return problems;
}

/** The names of the metadata.version levels from 7 on. The last one is not stable yet. */
const METADATA_VERSION_NAMES: readonly string[] = [
  ['3.3-IV3', '3.4-IV0', '3.5-IV0', '3.5-IV1', '3.5-IV2', '3.6-IV0', '3.6-IV1', '3.6-IV2'],
  ['3.7-IV0', '3.7-IV1', '3.7-IV2', '3.7-IV3', '3.7-IV4', '3.8-IV0', '3.9-IV0'],
  ['4.0-IV0', '4.0-IV1', '4.0-IV2', '4.0-IV3', '4.1-IV0', '4.1-IV1', '4.2-IV0', '4.2-IV1', '4.3-IV0'],
  ['4.4-IV0', '4.4-IV1', '4.4-IV2', '4.5-IV0'],
].flat();
/** The first metadata.version with SCRAM credentials in the metadata log, 3.5-IV2. */
const FIRST_LEVEL_WITH_SCRAM = 11;

interface FeatureVersion {
  readonly level: number;
  /** The first metadata.version at which a new cluster uses this level by default. */
  readonly defaultFrom: number;
  readonly dependencies?: Readonly<Record<string, number>>;
}

interface Feature {
  readonly name: string;
  readonly versions: readonly FeatureVersion[];
}

/** The features in the order in which Kafka's tools print them. */
export const FEATURES: readonly Feature[] = [
  { name: KRAFT_VERSION, versions: [{ level: 1, defaultFrom: 21 }] },
  {
    name: TRANSACTION_VERSION,
    versions: [
      { level: 1, defaultFrom: 24 },
      { level: 2, defaultFrom: 24 },
    ],
  },
  { name: GROUP_VERSION, versions: [{ level: 1, defaultFrom: 22 }] },
  {
    name: ELR_VERSION,
    versions: [{ level: 1, defaultFrom: 26, dependencies: { [METADATA_VERSION]: 23 } }],
  },
  {
    name: SHARE_VERSION,
    versions: [
      { level: 1, defaultFrom: 28 },
      { level: 2, defaultFrom: 31 },
    ],
  },
  { name: STREAMS_VERSION, versions: [{ level: 1, defaultFrom: 29 }] },
];

/** The name of a metadata.version level; undefined when the level does not exist. */
export function metadataVersionName(level: number): string | undefined {
  return METADATA_VERSION_NAMES[level - MIN_METADATA_VERSION];
}

export function isScramSupported(metadataVersion: number): boolean {
  return metadataVersion >= FIRST_LEVEL_WITH_SCRAM;
}

/**
 * Finds the metadata.version level of a release (`3.9`, `4.0-IV2`). A release without `-IV` means its last level.
 * Throws RangeError with Kafka's text.
 */
export function metadataVersionOf(release: string, includeUnstable: boolean): number {
  const count = LATEST_METADATA_VERSION - MIN_METADATA_VERSION + 1;
  const names = includeUnstable ? METADATA_VERSION_NAMES : METADATA_VERSION_NAMES.slice(0, count);
  const index = names.findLastIndex((name) => name === release || name.replace(/-IV\d+$/, '') === release);
  if (index >= 0) return index + MIN_METADATA_VERSION;
  throw new RangeError(`Unknown metadata.version '${release}'. Supported metadata.version are: ${names.join(', ')}`);
}

/** The default level of a feature in a new cluster with this metadata.version. */
export function defaultLevel(feature: Feature, metadataVersion: number): number {
  return feature.versions.findLast(({ defaultFrom }) => defaultFrom <= metadataVersion)?.level ?? 0;
}

/** The feature levels that a feature level requires; undefined when Kafka does not have the level. */
export function dependenciesOf(feature: Feature, level: number): Readonly<Record<string, number>> | undefined {
  if (level === 0) return {};
  const version = feature.versions.find((candidate) => candidate.level === level);
  return version === undefined ? undefined : (version.dependencies ?? {});
}

/** Tells a user how to enable the features that clients need and that are at level 0; undefined when there are none. */
export function disabledFeaturesHint(finalised: ReadonlyMap<string, number>): string | undefined {
  const metadataVersion = finalised.get(METADATA_VERSION) ?? 0;
  const disabled = FEATURES.filter(({ name }) => name !== KRAFT_VERSION && name !== ELR_VERSION).filter(
    (feature) => (finalised.get(feature.name) ?? 0) === 0 && defaultLevel(feature, metadataVersion) > 0,
  );
  if (disabled.length === 0) return undefined;
  const options = disabled.map((feature) => `--feature ${feature.name}=${defaultLevel(feature, metadataVersion)}`);
  return `some features are off in this cluster; to turn them on, run: kafka-features upgrade ${options.join(' ')}`;
}
