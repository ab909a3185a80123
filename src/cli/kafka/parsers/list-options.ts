/**
 * PowerShell turns the commas of an unquoted list into spaces. This restores them in the list options of Kafka's tools,
 * but only in values that Kafka would reject. A value that Kafka accepts is left as it is, with a warning.
 */
import { QUOTES_HINT, restoreCommas, restoreConfigCommas, splitConfigPairs } from '../../../common/base/text/lists.ts';
import { isSecretProperty } from '../../../common/base/text/secret-names.ts';
import type { CommandContext } from '../../framework/context.ts';
import type { OptionToken } from '../../framework/tool-options/tokens.ts';
import { warn } from '../../framework/warnings.ts';

/** Returns the value with its commas; undefined when they may be lost, but cannot be restored. */
type CommaRestorer = (value: string) => string | undefined;

const ambiguous: CommaRestorer = (value) => (restoreCommas(value) === value ? value : undefined);
const restoreIf =
  (rejected: RegExp): CommaRestorer =>
  (value) =>
    rejected.test(value) ? restoreCommas(value) : ambiguous(value);
const topicWithPartitions = restoreIf(/^[^\s:]+:[\d ]+$/);
/** A broker validates the items of these lists. */
const VALIDATED_LIST = /^(?:(?:log\.)?cleanup\.policy|\w+\.replication\.throttled\.replicas)=[^=]*$/;
const SCRAM_SEPARATORS = /(?<=SCRAM-SHA-\d+=\[iterations=\d+) (?=password=)|(?<=\]) (?=SCRAM-SHA-\d+=\[)/g;

/** Any `name=value`, such as a client's property. */
const property: CommaRestorer = (pair) => {
  const [name = '', value = ''] = pair.split(/=(.*)/s);
  return restoreConfigCommas(name, value) === value ? pair : undefined;
};

const addedConfigs: CommaRestorer = (text) => {
  if (text.includes(',')) return text;
  if (text.startsWith('SCRAM-')) return text.replace(SCRAM_SEPARATORS, ',');
  const pairs = splitConfigPairs(text);
  // Brackets protect any text, and a secret may look like several configs.
  if (pairs.some((pair) => /\[[^\]]*$/.test(pair) || isSecretProperty(pair.replace(/=.*/s, '')))) return text;
  const restored = pairs.map((pair) =>
    VALIDATED_LIST.test(pair) && restoreCommas(pair) !== pair
      ? restoreCommas(pair).replace(/=\[?(.*?)\]?$/, '=[$1]')
      : ambiguous(pair),
  );
  return restored.includes(undefined) ? undefined : restored.join();
};

const LIST_OPTIONS: Readonly<Record<string, Readonly<Record<string, CommaRestorer>>>> = {
  'kafka-client-metrics': { match: ambiguous, metrics: ambiguous },
  'kafka-configs': { 'add-config': addedConfigs, 'delete-config': ambiguous },
  'kafka-console-consumer': { include: ambiguous },
  'kafka-consumer-groups': { topic: topicWithPartitions, state: restoreCommas, type: restoreCommas },
  // A path may contain spaces, so only a space after a file extension is suspicious.
  'kafka-dump-log': {
    files: (value) => (/\.(?:log|\w*index|snapshot|checkpoint) /.test(value) ? ambiguous(value) : value),
  },
  'kafka-get-offsets': { topic: ambiguous, partitions: restoreCommas, 'topic-partitions': restoreIf(/:[\d-]+ /) },
  'kafka-log-dirs': { 'broker-list': restoreCommas, 'topic-list': ambiguous },
  'kafka-reassign-partitions': { 'broker-list': restoreCommas },
  'kafka-replica-verification': { 'topics-include': ambiguous },
  'kafka-share-groups': { topic: topicWithPartitions, state: restoreCommas },
  'kafka-streams-application-reset': {
    'input-topics': ambiguous,
    'intermediate-topics': ambiguous,
    'internal-topics': ambiguous,
  },
  'kafka-streams-groups': { 'input-topic': topicWithPartitions, state: restoreCommas },
  'kafka-topics': {
    topic: ambiguous,
    'replica-assignment': restoreCommas,
    config: (pair) => (VALIDATED_LIST.test(pair) ? restoreCommas(pair) : pair),
  },
};

/** The warning does not show the value, which may have a password. */
export function restoreListCommas(tool: string, options: readonly OptionToken[], io: CommandContext): OptionToken[] {
  // With --create, --topic is a single name.
  const singleName = options.some(({ name }) => name === 'create') ? 'topic' : undefined;
  return options.map((option) => {
    if (option.value === undefined || option.name === singleName) return option;
    const value = (LIST_OPTIONS[tool]?.[option.name] ?? property)(option.value);
    if (value === undefined) warn(io, `blanks do not separate the items of --${option.name}. ${QUOTES_HINT}`);
    return { ...option, value: value ?? option.value };
  });
}
