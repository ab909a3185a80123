/** Finds the Kafka tool in the command of `ottla compose exec`. */
import { basename } from 'node:path';
import { shellWord } from '../../../common/base/system/shell-word.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { commandsOf } from '../../../local/compose/shell/shell.ts';
import { UNKNOWN, unknownValueOf, unknownVariablesIn } from '../../../local/compose/shell/words.ts';
import { usageError } from '../../framework/error.ts';
import type { ContainerVariables } from './exec-variables.ts';

export interface ToolCall {
  readonly name: string;
  readonly args: readonly string[];
  /** The variables that count as empty, although the image might set them. */
  readonly emptyVariables?: readonly string[];
}

const TOOL_NAME = /^(?:(?:kafka|connect)-[a-z\d-]+|zookeeper-(?:shell|server-stop))$/;
/** Whatever the container's host name is, with a port it is an address of that container. */
const OWN_ADDRESS = new RegExp(`${unknownValueOf('HOSTNAME')}(?=:\\d)`, 'g');

/** True when a call can delete records, or change what exists. */
export function mayDestroy({ name, args }: ToolCall): boolean {
  return (
    /delete|reset/.test(name) ||
    args.some((arg) =>
      /^(?:--?(?:del|alt|exe|rem|force|reset)|(?:abort|forceTerminateTransaction|unregister|downgrade|disable|format)$)/.test(
        arg,
      ),
    )
  );
}

/**
 * Undefined unless the command runs one tool and nothing else. Throws CommandError when an argument that matters has an
 * unknown value: as an empty one, it would turn `--topic "$PREFIX.*"` into all topics.
 */
export function toolOf(
  command: readonly string[],
  { values, hasServiceVariables }: ContainerVariables,
  service: string,
): ToolCall | undefined {
  // The default in `${NAME:-default}` applies only if the service is known to lack NAME.
  const unknownNames = hasServiceVariables ? [] : (command.join(' ').match(/(?<=\$\{)[A-Za-z_]\w*/g) ?? []);
  const variables = { ...Object.fromEntries(unknownNames.map((name) => [name, unknownValueOf(name)])), ...values };
  const [[program = '', ...words] = [], ...others] = commandsOf(command, variables, { isStrict: true });
  const name = basename(program).replace(/\.(?:sh|bat)$/, '');
  if (others.length > 0 || !TOOL_NAME.test(name)) return undefined;
  const args = words.map((word) => word.replaceAll(OWN_ADDRESS, 'localhost'));
  if (!args.some((arg) => arg.includes(UNKNOWN))) return { name, args };
  const names = [...new Set(args.flatMap(unknownVariablesIn))];
  // As in a shell, a variable that the service lacks is empty, unless a wrong value could cost data.
  const [[, ...lenientArgs] = []] = commandsOf(command, { HOSTNAME: 'localhost', ...values });
  const lenient = { name, args: lenientArgs, emptyVariables: names };
  const isLenient = hasServiceVariables && names.length > 0 && !lenientArgs.some((arg) => arg.includes(UNKNOWN));
  if (isLenient && !mayDestroy(lenient)) return lenient;
  const subject = names.map((variable) => `$${variable}`).join(', ') || 'an expression in the script';
  const cause = hasServiceVariables
    ? ''
    : `; the compose file is missing, or gives ${service} other variables than at up`;
  const variable = names.find((each) => !/^\d/.test(each));
  throw usageError(
    `${name} was not run, because the value of ${subject} is unknown${cause}`,
    variable === undefined
      ? 'Write the value into the command.'
      : hintText`Pass it with: [[ottla compose exec -e ${variable}=VALUE ${shellWord(service)} ...]]`,
  );
}
