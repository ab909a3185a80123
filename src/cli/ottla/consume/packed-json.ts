import { displayWidth } from '../../framework/display-width.ts';

/** A longer value is easier to read with one member per line. */
const MAX_PACKED_LINES = 6;

/** Fills the lines of a small, indented JSON value with as many members as fit. A large value is returned unchanged. */
export function packJson(indented: string, columns: number): string {
  const lines: string[] = [];
  const withoutLoneBrackets = indented.replaceAll(/\n *\]/g, ']').replaceAll(/\n *\}/g, ' }');
  for (const line of withoutLoneBrackets.split('\n')) {
    const last = lines.at(-1);
    const member = line.trimStart();
    const joined = `${last}${last?.endsWith('[') ? '' : ' '}${member}`;
    // A nested value that needs several lines starts on its own.
    const fits =
      last !== undefined && (last.length === 1 || (!/[[{]$/.test(member) && displayWidth(joined) <= columns));
    if (fits) lines[lines.length - 1] = joined;
    else if (lines.push(line) > MAX_PACKED_LINES) return indented;
  }
  return lines.join('\n');
}
