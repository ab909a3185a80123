import {
  describeFeatures,
  type FeatureUpdate,
  FeatureUpgradeType,
  updateFeatures,
} from '../../../client/admin/cluster/features.ts';
import { resultsFor } from '../../../client/results.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { METADATA_VERSION, metadataVersionName } from '../../../common/configs/features.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError } from '../../framework/error.ts';
import { javaMessageOf } from '../../java/errors.ts';
import { writeTable } from '../../terminal/terminal.ts';
import { addressOf, type SubcommandContext, withAdmin, withExecutionException } from '../admin/admin-session.ts';
import { javaFailure, terseError } from '../output/failures.ts';
import { printJson } from '../output/json-output.ts';
import { type ArgparseSpec, argparseTool } from '../parsers/argparse/command.ts';
import type { ParsedArguments } from '../parsers/argparse/parser.ts';
import { printFeatureDependencies, printVersionMapping } from '../versions/feature-commands.ts';
import { FEATURES_PARSER } from './options.ts';
import { requestedUpdates } from './updates.ts';

const errorText = (message: string): string => `Command line error: ${message}. Type --help for help.`;

const SPEC: ArgparseSpec = {
  name: 'kafka-features',
  summary: 'Show and change the feature levels of a cluster',
  supportsJsonOutput: true,
  parser: FEATURES_PARSER,
  helpExitCode: 0,
  errorText,
  connects: {
    writes: ['upgrade', 'downgrade', 'disable'],
    deletesData: ['downgrade', 'disable'],
    offline: ['version-mapping', 'feature-dependencies'],
  },
  mapError: (error) => javaFailure(error, { stderr: `${javaMessageOf(error)}\n` }),
  examples: {
    '--bootstrap-server localhost:9092 describe': 'Show the feature levels',
    '--bootstrap-server localhost:9092 upgrade --release-version 4.4': 'Upgrade all features to a release',
  },
};

function levelText(feature: string, level: number): string {
  if (feature !== METADATA_VERSION) return String(level);
  return metadataVersionName(level) ?? `UNKNOWN ${level}`;
}

async function describe({ admin, parsed, io }: SubcommandContext): Promise<void> {
  const nodeId = parsed.numberOf('node-id');
  if (nodeId !== undefined && nodeId < 0) throw terseError(`Invalid node id ${nodeId}: must be non-negative.`);
  const metadata = await withExecutionException(describeFeatures(admin, { nodeId }));
  const epoch = metadata.finalizedFeaturesEpoch === undefined ? '-' : String(metadata.finalizedFeaturesEpoch);
  const features = [...metadata.supportedFeatures]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, range]) => ({
      name,
      min: levelText(name, range.min),
      max: levelText(name, range.max),
      finalized: levelText(name, metadata.finalizedFeatures.get(name)?.max ?? 0),
    }));
  if (parsed.output === 'json') printJson(io, { epoch: metadata.finalizedFeaturesEpoch ?? null, features });
  else if (io.terminal.stdout) {
    const rows = features.map(({ name, min, max, finalized }) => [name, min, max, finalized]);
    await writeTable(io, ['Feature', 'From', 'To', 'Level'], rows);
  } else {
    for (const { name, min, max, finalized } of features) {
      const cells = [
        `Feature: ${name.padEnd(40)}`,
        `SupportedMinVersion: ${min.padEnd(15)}`,
        `SupportedMaxVersion: ${max.padEnd(15)}`,
        `FinalizedVersionLevel: ${finalized.padEnd(15)}`,
        `Epoch: ${epoch}`,
      ];
      io.stdout.write(`${cells.join('  ')}\n`);
    }
  }
}

type Operation = 'upgrade' | 'downgrade' | 'disable';

async function update(operation: Operation, { admin, parsed, io }: SubcommandContext): Promise<void> {
  const downgrade = parsed.has('unsafe') ? FeatureUpgradeType.UNSAFE_DOWNGRADE : FeatureUpgradeType.SAFE_DOWNGRADE;
  const upgradeType = operation === 'upgrade' ? FeatureUpgradeType.UPGRADE : downgrade;
  const updates = requestedUpdates(operation, parsed, upgradeType, io);
  if (updates.size === 0) throw terseError(`You must specify at least one feature to ${operation}`);
  const validateOnly = parsed.has('dry-run');
  const results = await resultsFor([...updates.keys()], updateFeatures(admin, updates, { validateOnly }));
  const sorted = [...results].sort(([a], [b]) => (a < b ? -1 : 1));
  const failures = sorted.filter(([, result]) => result instanceof KafkaError).length;
  if (parsed.output === 'json') {
    const texts = sorted.map(([feature, result]) => ({ feature, error: result === undefined ? null : result.message }));
    printJson(io, texts);
  } else {
    for (const [name, result] of sorted) io.stdout.write(resultLine(operation, name, updates, result, validateOnly));
  }
  if (failures > 0) throw terseError(`${failures} out of ${updates.size} operation(s) failed.`);
}

function resultLine(
  operation: Operation,
  name: string,
  updates: ReadonlyMap<string, FeatureUpdate>,
  result: KafkaError | undefined,
  dryRun: boolean,
): string {
  const to = operation === 'disable' ? '' : ` to ${updates.get(name)?.maxVersionLevel}`;
  if (result !== undefined) {
    return `${dryRun ? 'Can not' : 'Could not'} ${operation} ${name}${to}. ${javaMessageOf(result)}\n`;
  }
  return `${name}${dryRun ? ' can be ' : ' was '}${operation}d${to}.\n`;
}

async function runWithAdmin(parsed: ParsedArguments, io: CommandContext): Promise<void> {
  const address = addressOf(parsed);
  if (address.bootstrapServer === undefined && address.bootstrapController === undefined) {
    const message = 'You must specify either --bootstrap-controller or --bootstrap-server.';
    throw new CommandError('USAGE_ERROR', message, { kafka: { stderr: errorText(message) } });
  }
  await withAdmin(io, address, async (admin) => {
    const context = { admin, parsed, io };
    const { subcommand } = parsed;
    if (subcommand === 'upgrade' || subcommand === 'downgrade' || subcommand === 'disable') {
      await update(subcommand, context);
    } else await describe(context);
  });
}

export const tool = argparseTool(SPEC, async (parsed, io) => {
  if (parsed.subcommand === 'version-mapping') {
    printVersionMapping(parsed.valueOf('release-version'), parsed.output, io);
  } else if (parsed.subcommand === 'feature-dependencies') {
    printFeatureDependencies(parsed.valuesOf('feature'), parsed.output, io);
  } else await runWithAdmin(parsed, io);
});
