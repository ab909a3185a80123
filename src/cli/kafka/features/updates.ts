import { type FeatureUpdate, FeatureUpgradeType } from '../../../client/admin/cluster/features.ts';
import { defaultLevel, FEATURES, METADATA_VERSION } from '../../../common/configs/features.ts';
import type { CommandContext } from '../../framework/context.ts';
import { printMessage } from '../../framework/render.ts';
import { terseError } from '../output/failures.ts';
import type { ParsedArguments } from '../parsers/argparse/parser.ts';
import { parseLevel, releaseLevel } from '../versions/feature-commands.ts';

/** Reads the requested level of each feature from the command line. Throws CommandError with Kafka's texts. */
export function requestedUpdates(
  operation: 'upgrade' | 'downgrade' | 'disable',
  parsed: ParsedArguments,
  upgradeType: number,
  io: CommandContext,
): Map<string, FeatureUpdate> {
  const updates = new Map<string, FeatureUpdate>();
  const add = (name: string, maxVersionLevel: number) => {
    if (updates.has(name)) throw terseError(`Feature ${name} was specified more than once.`);
    updates.set(name, { maxVersionLevel, upgradeType });
  };
  const features = parsed.valuesOf('feature');
  if (operation === 'disable') {
    for (const name of features) add(name, 0);
    return updates;
  }
  const release = parsed.valueOf('release-version');
  const metadata = parsed.valueOf('metadata');
  if (release !== undefined) {
    if (metadata !== undefined || features.length > 0) {
      throw terseError('Can not specify `release-version` with other feature flags.');
    }
    const metadataVersion = releaseLevel(release);
    add(METADATA_VERSION, metadataVersion);
    for (const feature of FEATURES) {
      const level = defaultLevel(feature, metadataVersion);
      // An upgrade never sets a feature to level 0.
      if (upgradeType !== FeatureUpgradeType.UPGRADE || level > 0) add(feature.name, level);
    }
    return updates;
  }
  if (metadata !== undefined) {
    printMessage(io, ' `metadata` flag is deprecated and may be removed in a future release.\n');
    add(METADATA_VERSION, releaseLevel(metadata));
  }
  for (const text of features) add(...parseLevel(text, terseError));
  return updates;
}
