/** Tells the user of a start which KAFKA_* variables apply, which do not, and how to drop them. */
import { shellWord } from '../../common/base/system/shell-word.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import { hintText } from '../../common/base/text/hint.ts';
import { isSecretProperty } from '../../common/base/text/secret-names.ts';
import type { ConfigVariable, NodeConfigs, OverruledVariable } from '../../common/configs/node-configs.ts';

/** Only numbers and booleans are shown, because any text may contain a secret. */
function variableText({ name, value }: ConfigVariable): string {
  const isShown = /^(?:-?\d{1,19}|true|false)$/i.test(value) && !isSecretProperty(name);
  return safeLine(isShown ? `${name}=${value}` : name);
}

function overruledNotice(variable: OverruledVariable, isWholeStart: boolean): string {
  const { name, isRemembered, property, origin = 'ottla' } = variable;
  const reason = safeLine(`is overruled, because ${property} comes from ${origin}`);
  return isRemembered
    ? `${variableText(variable)} of the last start ${reason}${isWholeStart ? '. It is dropped' : ''}`
    : hintText`${variableText(variable)} ${reason}. To drop it: [[unset ${safeLine(shellWord(name))}]]`;
}

function listNotice(start: string, variables: readonly ConfigVariable[], instanceName: string): string[] {
  if (variables.length === 0) return [];
  const flags = safeLine(variables.map(({ name }) => `--unset ${shellWord(name)}`).join(' '));
  const pronoun = variables.length === 1 ? 'it' : 'them';
  return [
    hintText`${start} ${variables.map(variableText).join(', ')}. To drop ${pronoun}: [[ottla restart ${instanceName} ${flags}]]`,
  ];
}

/**
 * @param instanceName undefined for a node that remembers nothing
 * @param isWholeStart false when only some nodes of a cluster have started
 */
export function variableNotices(
  { variables, overruled }: Omit<NodeConfigs, 'properties'>,
  instanceName: string | undefined,
  isWholeStart = true,
): string[] {
  const lost = overruled.map((variable) => overruledNotice(variable, isWholeStart));
  if (instanceName === undefined) return lost;
  const earlier = variables.filter(({ isRemembered }) => isRemembered);
  const inShell = variables.filter(({ isRemembered }) => !isRemembered);
  const shellText = isWholeStart
    ? `${instanceName} remembers from this shell, for later starts:`
    : `only this start of a node of ${instanceName} takes from this shell:`;
  return [
    ...listNotice(`${instanceName} remembers from an earlier start:`, earlier, instanceName),
    ...listNotice(shellText, inShell, instanceName),
    ...lost,
  ];
}
