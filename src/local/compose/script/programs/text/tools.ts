/** The text tools that replace those of just-bash, which differ from the real ones in common cases. Each loads at its first use. */
import type { Tool } from './tool.ts';

const grep = async () => (await import('./grep.ts')).grep;
const headOrTail = async () => (await import('./lines.ts')).headOrTail;
let jq: Promise<Tool> | undefined;

async function loadJq(): Promise<Tool> {
  const [{ jqTool }, { loadJq: load }] = await Promise.all([import('./jq.ts'), import('jq-wasm')]);
  return jqTool(await load());
}

export const OWN_TOOLS: Readonly<Record<string, () => Promise<Tool>>> = {
  awk: async () => (await import('./awk/awk.ts')).awk,
  cut: async () => (await import('./characters.ts')).cut,
  date: async () => (await import('./date.ts')).date,
  echo: async () => (await import('./printf.ts')).echo,
  egrep: grep,
  fgrep: grep,
  grep,
  head: headOrTail,
  jq: () => (jq ??= loadJq()),
  paste: async () => (await import('./lines.ts')).paste,
  printf: async () => (await import('./printf.ts')).printf,
  rev: async () => (await import('./lines.ts')).rev,
  sed: async () => (await import('./sed.ts')).sed,
  seq: async () => (await import('./seq.ts')).seq,
  sort: async () => (await import('./sort.ts')).sort,
  tac: async () => (await import('./lines.ts')).tac,
  tail: headOrTail,
  tr: async () => (await import('./characters.ts')).tr,
  uniq: async () => (await import('./lines.ts')).uniq,
  wc: async () => (await import('./lines.ts')).wc,
};
