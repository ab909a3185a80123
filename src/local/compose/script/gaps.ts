/**
 * The gaps of a script; run-script.ts explains the term. A missing value becomes a placeholder, never an empty string, and
 * whatever is computed from it is that placeholder too. A condition leaves no such trace, so after any gap the script's
 * course is a guess.
 */

/** `assumed`: the likely answer stands in, such as an unset variable being empty. `missing`: there is none. */
export type GapKind = 'assumed' | 'missing';

/** Only letters and digits, so that word splitting keeps it whole. */
const PLACEHOLDER = /ottlaunknown(\d+)x/gi;

/** For a value that is unknown before any script runs. */
export const UNNAMED_PLACEHOLDER = 'ottlaunknown999999x';

export const placeholderIn = (text: string): string | undefined => text.match(PLACEHOLDER)?.[0];

export class Gaps {
  /** Counts repeated gaps too. */
  hits = 0;
  lastName = '';
  /** The name of each placeholder that was handed out, in order. */
  readonly uses: string[] = [];
  readonly mentioned = new Set<string>();
  readonly #kinds = new Map<string, GapKind>();
  readonly #placeholders: string[] = [];
  readonly #onGap: (name: string, kind: GapKind) => void;

  constructor(onGap: (name: string, kind: GapKind) => void = () => {}) {
    this.#onGap = onGap;
  }

  /** Returns the placeholder. A variable that counts as empty has none. */
  add(name: string, kind: GapKind): string {
    this.hits++;
    this.lastName = name;
    if (this.#kinds.get(name) !== 'missing') this.#kinds.set(name, kind);
    return this.mention(name, kind);
  }

  /** Like {@link add}, for a value that cannot change the script's course. The user is only told of it. */
  mention(name: string, kind: GapKind): string {
    this.mentioned.add(name);
    this.#onGap(name, kind);
    return kind === 'assumed' && name.startsWith('$') ? '' : this.placeholder(name);
  }

  placeholder(name: string): string {
    this.uses.push(name);
    if (!this.#placeholders.includes(name)) this.#placeholders.push(name);
    return `ottlaunknown${this.#placeholders.indexOf(name)}x`;
  }

  /** Adds the gaps whose placeholders are in the data. Returns the first placeholder. */
  addFrom(data: Buffer | string): string | undefined {
    const names = Array.from(data.toString('latin1').matchAll(PLACEHOLDER), ([, i]) => this.#placeholders[Number(i)]);
    return [...new Set(names)].map((name = 'a value') => this.add(name, 'missing'))[0];
  }

  names(kind?: GapKind): string[] {
    return [...this.#kinds].flatMap(([name, each]) => (kind === undefined || kind === each ? name : []));
  }

  /** Replaces placeholders by their names. */
  readable(text: string): string {
    return text.replaceAll(PLACEHOLDER, (_, i) => `<${this.#placeholders[Number(i)]}>`);
  }
}
