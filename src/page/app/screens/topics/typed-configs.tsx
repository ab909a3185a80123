/** Reads the values of configs that a person types into a form. */
import type { JSX } from 'preact';
import { configProblem, configRemarks, plainValue } from '../../../../base/text/plain-value.ts';

/** Throws an Error for a duration or a size that cannot be read. */
export function checkedValue(name: string, text: string): string {
  const problem = configProblem(name, text);
  if (problem !== undefined) throw new Error(problem);
  return plainValue(name, text);
}

/** Repeats a duration or a size as it is understood, while a person types it. */
export function Understood({ name, text }: { readonly name: string; readonly text: string }): JSX.Element | null {
  const { understood, warning } = configRemarks(name, text);
  if (understood === undefined) return null;
  return <p class={warning === undefined ? 'faint' : 'problem'}>{warning ?? `${name}: ${understood}`}</p>;
}
