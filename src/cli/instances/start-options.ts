/** Builds the CLI options of `serve`, `cluster start`, `exec` and `compose up` from the table of start options. */
import { InvalidArgumentError, type Option } from 'commander';
import { splitList } from '../../common/base/text/lists.ts';
import { isUuid } from '../../common/base/uuid.ts';
import {
  flagOf,
  START_OPTIONS,
  type StartCommand,
  type StartOption,
  type StartOptionName,
  type StartOptions,
  type ValueType,
} from '../../node/options/table.ts';
import { option, storedAs } from '../framework/options/option.ts';
import { collect, collectPairs, integerInRange, notEmpty } from '../framework/options/values.ts';

const CONTROLLER = /^(\d+)@(?:\[([^\]]+)\]|([^[\]:@]+)):(\d+):(.+)$/;

/** Reads `ID@HOST:PORT:DIRECTORY_ID,...`, the format of `kafka-storage format --initial-controllers`. */
export function parseVoters(text: string): StartOptions['initialControllers'] {
  return splitList(text).map((part) => {
    const [, id, ipv6, host, port, directoryId = ''] = CONTROLLER.exec(part) ?? [];
    if (id === undefined) {
      throw new InvalidArgumentError(`Each must be ID@HOST:PORT:DIRECTORY_ID, received ${JSON.stringify(part)}.`);
    }
    if (!isUuid(directoryId)) {
      const problem = `The directory id of controller ${id} must be a UUID in base64`;
      throw new InvalidArgumentError(`${problem}, received ${JSON.stringify(directoryId)}.`);
    }
    return { id: Number(id), host: ipv6 ?? host ?? '', port: Number(port), directoryId };
  });
}

const port = integerInRange(0, 65_535);

/** The parsers of the types whose flags take a value. */
const PARSERS: Partial<Record<ValueType, (text: string, previous: never) => unknown>> = {
  text: notEmpty,
  texts: collect,
  port,
  ports: (text, previous: number[] = []) => [...previous, port(text)],
  count: integerInRange(1, 100),
  countFromZero: integerInRange(0, 100),
  properties: collectPairs,
  topics: collect,
  seed: notEmpty,
  faults: collect,
  users: collect,
  voters: parseVoters,
};

const SHORT_FLAGS: Partial<Record<StartOptionName, string>> = { topics: '-t', replicationFactor: '-r' };

/** The headings of the help. All other options come before them. */
const GROUPS: Readonly<Record<string, readonly StartOptionName[]>> = {
  'Security options:': ['users', 'noUsers', 'tls', 'acls'],
  'Network options:': ['host', 'containers', 'containersPort', 'page', 'allowedHosts', 'registryPorts'],
  'Testing options:': ['faults', 'allowControl', 'likeKafka', 'exitWithParent', 'untilStdinEnds'],
  'KRaft options:': ['controllers', 'clusterId', 'directoryId', 'initialControllers'],
};

function optionsFor(name: StartOptionName, spec: StartOption, command: StartCommand, helpOverride?: string): Option[] {
  const { type, flag, acceptedBy, help, negatedHelp = {}, preset, implies } = spec;
  const negation =
    negatedHelp[command] === undefined ? [] : [option(flagOf(spec).replace('--', '--no-'), negatedHelp[command])];
  if (!acceptedBy.includes(command)) return negation;
  const flags = name in SHORT_FLAGS ? `${SHORT_FLAGS[name]}, ${flag}` : flag;
  const cliOption = option(flags, helpOverride ?? (typeof help === 'object' ? help[command] : help), PARSERS[type]);
  if (preset !== undefined) cliOption.preset(preset);
  if (implies !== undefined) cliOption.implies({ [implies]: true });
  // --no-users is a switch of its own, which sets noUsers to true.
  cliOption.negate = false;
  return [cliOption, ...negation];
}

/**
 * The start options of a command, whose action gets them as {@link StartFlags}. List the command's own options before
 * them.
 * @param helpOverride command-specific help texts
 */
export function startOptions(
  command: StartCommand,
  helpOverride: Partial<Record<StartOptionName, string>> = {},
): Option[] {
  const groupOf = (name: StartOptionName): string =>
    Object.keys(GROUPS).find((heading) => GROUPS[heading]?.includes(name)) ?? 'Options:';
  return ['Options:', ...Object.keys(GROUPS)].flatMap((heading) =>
    START_OPTIONS.filter(([name]) => groupOf(name) === heading).flatMap(([name, spec]) =>
      optionsFor(name, spec, command, helpOverride[name]).map((cliOption) =>
        storedAs(name, cliOption).helpGroup(heading),
      ),
    ),
  );
}
