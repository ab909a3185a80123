/** Tells the user of a start which KAFKA_* variables apply, which do not, and how to drop them. */
import { shellWord } from '../../common/base/system/shell-word.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import { hintText, type Message } from '../../common/base/text/hint.ts';
import { isSecretProperty } from '../../common/base/text/secret-names.ts';
import { variablesOfProperties } from '../../common/configs/env-variables.ts';
import {
  type ConfigVariable,
  type FixedProperty,
  type NodeConfigs,
  type OverruledVariable,
  variableValues,
} from '../../common/configs/node-configs.ts';

/** Only numbers and booleans are shown, because any text may contain a secret. */
function variableText({ name, value }: ConfigVariable): string {
  const isShown = /^(?:-?\d{1,19}|true|false)$/i.test(value) && !isSecretProperty(name);
  return safeLine(isShown ? `${name}=${value}` : name);
}

function overruledNotice(variable: OverruledVariable, isWholeStart: boolean): Message {
  const { name, isRemembered, property, origin = 'ottla' } = variable;
  const reason = safeLine(`is overruled, because ${property} comes from ${origin}`);
  return isRemembered
    ? `${variableText(variable)} of the last start ${reason}${isWholeStart ? '. It is dropped' : ''}`
    : hintText`${variableText(variable)} ${reason}. To drop the variable: [[unset ${safeLine(shellWord(name))}]]`;
}

function outlastedNotice({ name, origin }: FixedProperty, variables: readonly ConfigVariable[]): string {
  const unit = variablesOfProperties(variableValues(variables)).has(name) ? '' : ' in a smaller unit';
  return safeLine(
    `${name} from ${origin}${origin?.includes(',') ? ',' : ''} has no effect, because a variable${unit} keeps records longer`,
  );
}

/** Without such a variable, a cluster would not find its data. */
const isDataLocation = ({ name }: ConfigVariable): boolean => /^KAFKA_(?:METADATA_)?LOG_DIRS?$/.test(name);

/** @param commandFor the command that drops variables, given their names as shell words */
function listNotice(
  start: string,
  variables: readonly ConfigVariable[],
  commandFor: (names: string[]) => string,
): Message[] {
  if (variables.length === 0) return [];
  const list = variables.map((each) => variableText(each) + (isDataLocation(each) ? ' (the place of its data)' : ''));
  const names = variables.flatMap((each) => (isDataLocation(each) ? [] : safeLine(shellWord(each.name))));
  if (names.length === 0) return [`${start} ${list.join(', ')}`];
  const object = names.length < variables.length ? 'the rest' : names.length === 1 ? 'it' : 'them';
  return [hintText`${start} ${list.join(', ')}. To drop ${object}: [[${commandFor(names)}]]`];
}

/**
 * @param instanceName undefined for a node that remembers nothing
 * @param isWholeStart false when only some nodes of a cluster have started
 */
export function variableNotices(
  { variables, overruled, outlasted }: Omit<NodeConfigs, 'properties'>,
  instanceName: string | undefined,
  isWholeStart = true,
): Message[] {
  const conflicts = [
    ...overruled.map((variable) => overruledNotice(variable, isWholeStart)),
    ...new Set(outlasted.map((property) => outlastedNotice(property, variables))),
  ];
  if (instanceName === undefined) return conflicts;
  const earlier = variables.filter(({ isRemembered }) => isRemembered);
  const inShell = variables.filter(({ isRemembered }) => !isRemembered);
  const restart = (names: string[]): string => `ottla restart ${instanceName} --unset ${names.join(' --unset ')}`;
  const unsetAndRestart = (names: string[]): string =>
    `unset ${names.join(' ')} && ${isWholeStart ? restart(names) : `ottla restart ${instanceName}`}`;
  const shellText = isWholeStart
    ? `${instanceName} remembers from this shell, for later starts:`
    : 'the started nodes take from this shell, until their next start:';
  return [
    ...listNotice(`${instanceName} remembers from an earlier start:`, earlier, restart),
    ...listNotice(shellText, inShell, unsetAndRestart),
    ...conflicts,
  ];
}
