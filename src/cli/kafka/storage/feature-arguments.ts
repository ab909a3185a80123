import {
  defaultLevel,
  dependenciesOf,
  FEATURES,
  KRAFT_VERSION,
  LATEST_METADATA_VERSION,
  METADATA_VERSION,
  metadataVersionName,
} from '../../../common/configs/features.ts';
import { illegalArgument, JavaException } from '../../java/errors.ts';
import { terseError } from '../output/failures.ts';
import { parseLevel, releaseLevel } from '../versions/feature-commands.ts';

/** The feature levels of a new directory, sorted by name; metadata.version and kraft.version are included. */
export type FeatureLevels = ReadonlyMap<string, number>;

function metadataLevel(
  release: string | undefined,
  requested: ReadonlyMap<string, number>,
  allowsUnstable: boolean,
): number {
  const releaseMetadataLevel = release === undefined ? undefined : releaseLevel(release, allowsUnstable);
  const level = requested.get(METADATA_VERSION);
  if (level === undefined) return releaseMetadataLevel ?? LATEST_METADATA_VERSION;
  if (releaseMetadataLevel !== undefined) {
    throw terseError('Use --release-version instead of --feature metadata.version=X to avoid ambiguity.');
  }
  const name = metadataVersionName(level);
  if (name === undefined) throw illegalArgument(`No MetadataVersion with feature level ${level}`);
  if (level > LATEST_METADATA_VERSION && !allowsUnstable)
    throw terseError(`metadata.version ${name} is not yet stable.`);
  return level;
}

function kraftLevel(requested: number | undefined, isDynamic: boolean): number {
  if (requested === undefined) return isDynamic ? 1 : 0;
  const flags = '--standalone, --initial-controllers, or --no-initial-controllers';
  if (requested === 0 && isDynamic) {
    throw terseError(
      `Cannot set kraft.version to 0 if controller.quorum.voters is empty and one of the flags ${flags} is used. ` +
        'For dynamic controllers support, try removing the --feature flag for kraft.version.',
    );
  }
  if (requested !== 0 && !isDynamic) {
    throw terseError(
      `Cannot set kraft.version to ${requested} unless controller.quorum.voters is empty and one of the flags ${flags} ` +
        `is used. For dynamic controllers support, try using one of ${flags} and removing controller.quorum.voters.`,
    );
  }
  return requested;
}

function checkLevel(name: string, level: number, all: FeatureLevels): void {
  const feature = FEATURES.find((candidate) => candidate.name === name);
  const dependencies = feature === undefined ? undefined : dependenciesOf(feature, level);
  if (dependencies === undefined) throw illegalArgument(`No feature:${name} with feature level ${level}`);
  for (const [other, needed] of Object.entries(dependencies)) {
    if ((all.get(other) ?? 0) < needed) {
      throw illegalArgument(`${name} could not be set to ${level} because it depends on ${other} level ${needed}`);
    }
  }
}

/** Computes the feature levels from `--release-version` and `--feature`. Throws with Kafka's error messages. */
export function featureLevels(
  release: string | undefined,
  features: readonly string[],
  isDynamicQuorum: boolean,
  allowsUnstable: boolean,
): FeatureLevels {
  const failure = (message: string) => new JavaException('java.lang.RuntimeException', message);
  const requested = new Map(features.map((text) => parseLevel(text, failure)));
  const metadataVersion = metadataLevel(release, requested, allowsUnstable);
  const known = FEATURES.map(({ name }) => name).sort();
  for (const name of [...requested.keys()].sort()) {
    if (name === METADATA_VERSION || known.includes(name)) continue;
    throw terseError(`Unsupported feature: ${name}. Supported features are: ${known.join(', ')}`);
  }
  const levels = new Map([[METADATA_VERSION, metadataVersion]]);
  for (const feature of FEATURES) {
    const requestedLevel = requested.get(feature.name);
    const isKraft = feature.name === KRAFT_VERSION;
    levels.set(
      feature.name,
      isKraft
        ? kraftLevel(requestedLevel, isDynamicQuorum)
        : (requestedLevel ?? defaultLevel(feature, metadataVersion)),
    );
  }
  const sorted = new Map([...levels].sort(([a], [b]) => (a < b ? -1 : 1)));
  for (const [name, level] of sorted) {
    if (name !== METADATA_VERSION) checkLevel(name, level, sorted);
  }
  return sorted;
}
