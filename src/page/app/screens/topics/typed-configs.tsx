/** Parses the config values that the user types into a form. */
import type { JSX } from 'preact';
import { configProblem, configRemarks, plainValue } from '../../../../base/text/plain-value.ts';

/** Throws for an invalid duration or size. */
export function checkedValue(name: string, text: string): string {
  const problem = configProblem(name, text);
  if (problem !== undefined) throw new Error(problem);
  return plainValue(name, text);
}

/** Shows how a duration or a size is parsed, as the user types it. */
export function Understood({ name, text }: { readonly name: string; readonly text: string }): JSX.Element | null {
  const { understood, warning } = configRemarks(name, text);
  if (understood === undefined) return null;
  return <p class={warning === undefined ? 'faint' : 'problem'}>{warning ?? `${name}: ${understood}`}</p>;
}
