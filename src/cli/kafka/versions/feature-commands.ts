import { messageOf } from '../../../common/base/errors.ts';
import {
  defaultLevel,
  dependenciesOf,
  FEATURES,
  LATEST_METADATA_VERSION,
  METADATA_VERSION,
  metadataVersionName,
  metadataVersionOf,
} from '../../../common/configs/features.ts';
import type { CommandContext } from '../../framework/context.ts';
import { terseError } from '../output/failures.ts';
import { printJson } from '../output/json-output.ts';

/** The level of metadata.version for the name of a release. Throws CommandError with Kafka's text. */
export function releaseLevel(release: string, allowsUnstable = true): number {
  try {
    return metadataVersionOf(release, allowsUnstable);
  } catch (error) {
    throw terseError(messageOf(error));
  }
}

/**
 * Parses `feature=level`. kafka-storage and kafka-features throw the same message with different error types, hence
 * `createError`.
 */
export function parseLevel(text: string, createError: (message: string) => Error): [name: string, level: number] {
  const parseError = (reason: string) => createError(`Can't parse feature=level string ${text}: ${reason}`);
  const at = text.indexOf('=');
  if (at < 0) throw parseError('equals sign not found.');
  const level = text.slice(at + 1).trim();
  if (!/^[+-]?\d{1,5}$/.test(level)) throw parseError(`unable to parse ${level} as a short.`);
  return [text.slice(0, at).trim(), Number(level)];
}

/** Prints the feature levels of a release: `version-mapping` of kafka-storage and kafka-features. */
export function printVersionMapping(release: string | undefined, output: 'text' | 'json', io: CommandContext): void {
  const releaseName = release ?? metadataVersionName(LATEST_METADATA_VERSION) ?? '';
  const level = releaseLevel(releaseName);
  const levels = FEATURES.map((feature) => [feature.name, defaultLevel(feature, level)] as const);
  if (output === 'json') {
    printJson(io, { [METADATA_VERSION]: level, ...Object.fromEntries(levels) });
    return;
  }
  io.stdout.write(`${METADATA_VERSION}=${level} (${releaseName})\n`);
  for (const [name, featureLevel] of levels) io.stdout.write(`${name}=${featureLevel}\n`);
}

function parseFeature(text: string): { name: string; level: number } {
  const at = text.indexOf('=');
  if (at < 0) {
    throw terseError(`Invalid feature format: ${text}. Expected format: 'feature=version' (e.g. 'group.version=1')`);
  }
  const name = text.slice(0, at).trim();
  const level = text.slice(at + 1).trim();
  if (!/^[+-]?\d+$/.test(level)) throw terseError(`Invalid version format: ${level} for feature ${name}`);
  return { name, level: Number(level) };
}

/** The levels of other features that a level of this feature requires. */
function requirementsOf(name: string, level: number): Readonly<Record<string, number>> {
  if (name === METADATA_VERSION) {
    if (metadataVersionName(level) === undefined) throw terseError(`Unknown metadata.version ${level}`);
    return {};
  }
  const feature = FEATURES.find((candidate) => candidate.name === name);
  if (feature === undefined) throw terseError(`Unknown feature: ${name}`);
  const dependencies = dependenciesOf(feature, level);
  if (dependencies === undefined) throw terseError(`Feature level ${level} is not supported for feature ${name}`);
  return dependencies;
}

function levelText(name: string, level: number): string {
  const version = name === METADATA_VERSION ? ` (${metadataVersionName(level)})` : '';
  return `${name}=${level}${version}`;
}

/** Prints `feature-dependencies` of kafka-storage and kafka-features. */
export function printFeatureDependencies(
  features: readonly string[],
  output: 'text' | 'json',
  io: CommandContext,
): void {
  const documents: unknown[] = [];
  for (const text of features) {
    const { name, level } = parseFeature(text);
    const requires = requirementsOf(name, level);
    documents.push({ feature: name, level, requires });
    if (output === 'json') continue;
    const lines = Object.entries(requires).map(([other, needed]) => `    ${levelText(other, needed)}\n`);
    const title = levelText(name, level);
    io.stdout.write(lines.length === 0 ? `${title} has no dependencies.\n` : `${title} requires:\n${lines.join('')}`);
  }
  if (output === 'json') printJson(io, documents);
}
