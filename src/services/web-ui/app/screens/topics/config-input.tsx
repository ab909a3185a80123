/** Parses the config values that the user types into a form. */
import type { JSX } from 'preact';
import {
  explainConfigValue,
  normalizeConfigValue,
  validateConfigValue,
} from '../../../../../common/base/text/config-values.ts';

/** Throws for an invalid duration or size. */
export function parseConfigInput(name: string, text: string): string {
  const problem = validateConfigValue(name, text);
  if (problem !== undefined) throw new Error(problem);
  return normalizeConfigValue(name, text);
}

/** Shows how a duration or a size is parsed, as the user types it. */
export function ParsedValueHint({ name, text }: { readonly name: string; readonly text: string }): JSX.Element | null {
  const { displayText, warning } = explainConfigValue(name, text);
  if (displayText === undefined) return null;
  return <p class={warning === undefined ? 'faint' : 'problem'}>{warning ?? `${name}: ${displayText}`}</p>;
}
