/** The text tools that replace those of just-bash, which differ from the real ones in common cases. Each loads at its first use. */
import type { Tool } from './text/tool.ts';

const grep = async () => (await import('./text/grep.ts')).grep;
const headOrTail = async () => (await import('./text/lines.ts')).headOrTail;
let jq: Promise<Tool> | undefined;

async function loadJq(): Promise<Tool> {
  const [{ jqTool }, { loadJq: load }] = await Promise.all([import('./text/jq.ts'), import('jq-wasm')]);
  return jqTool(await load());
}

export const OWN_TOOLS: Readonly<Record<string, () => Promise<Tool>>> = {
  awk: async () => (await import('./text/awk/awk.ts')).awk,
  cut: async () => (await import('./text/characters.ts')).cut,
  date: async () => (await import('./text/date.ts')).date,
  echo: async () => (await import('./text/printf.ts')).echo,
  egrep: grep,
  fgrep: grep,
  grep,
  head: headOrTail,
  jq: () => (jq ??= loadJq()),
  paste: async () => (await import('./text/lines.ts')).paste,
  printf: async () => (await import('./text/printf.ts')).printf,
  rev: async () => (await import('./text/lines.ts')).rev,
  sed: async () => (await import('./text/sed.ts')).sed,
  seq: async () => (await import('./text/seq.ts')).seq,
  sort: async () => (await import('./text/sort.ts')).sort,
  tac: async () => (await import('./text/lines.ts')).tac,
  tail: headOrTail,
  tr: async () => (await import('./text/characters.ts')).tr,
  uniq: async () => (await import('./text/lines.ts')).uniq,
  wc: async () => (await import('./text/lines.ts')).wc,
};
