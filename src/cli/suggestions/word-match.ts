/** Compares the typed words with the names, keywords, summary and purpose of one template. */
import { IMPLIED_NAMES, POINTS } from './points.ts';
import type { Template } from './templates.ts';
import type { Token } from './typed-line.ts';
import { FILLERS, meansDeletion, READ_VERBS, similarity } from './vocabulary.ts';

export class WordMatch {
  /** How many words were a name or a keyword of the command. */
  namingWords = 0;
  hasKeyword = false;
  hasPurpose = false;
  #hasDeletionWord = false;
  readonly #template: Template;
  /** The levels of the command that a word has named, such as 0 for `topics` and 1 for `create`. */
  readonly #namedLevels = new Set<number>();

  constructor(template: Template) {
    this.#template = template;
  }

  get namesCommand(): boolean {
    return this.#namedLevels.has(this.#template.names.length - 1);
  }

  /** True when the user has asked for a deletion, and of this kind of thing. */
  get asksForDeletion(): boolean {
    const { names } = this.#template;
    const isMeant = names.every(([name], level) => this.#namedLevels.has(level) || String(name) in IMPLIED_NAMES);
    return this.#hasDeletionWord && isMeant;
  }

  /** The cost of the names that the user has not typed. The purpose of an example stands for the last one. */
  get cost(): number {
    return this.#template.names
      .slice(0, this.hasPurpose ? -1 : undefined)
      .filter((_, level) => !this.#namedLevels.has(level))
      .reduce((sum, [name]) => sum + (IMPLIED_NAMES[String(name)] ?? POINTS.unnamedLevel), 0);
  }

  /**
   * Returns the points for a word that describes the template, or 0. Each part of a word such as `create-topic` must do so.
   * @param mayName false when the word can only be part of a description
   */
  add({ text, stems, command }: Token, mayName: boolean): number {
    const isKeyword = this.#template.keywords.includes(text) && text.startsWith('-');
    const words = isKeyword ? [text] : stems.filter((word) => !FILLERS.has(word));
    if (words.some((word) => this.#compare(word, mayName || isKeyword).best === 0)) return 0;
    let points = 0;
    for (const word of words) {
      const { levels, keyword, name, purpose, best } = this.#compare(word, mayName || isKeyword);
      this.hasPurpose ||= purpose > 0 && command === undefined;
      this.#hasDeletionWord ||= meansDeletion(word);
      // The name of a typed command says nothing about the example.
      points += command !== undefined && name === 0 ? Math.min(best, POINTS.summary) : best;
      if (name === 0) continue;
      // A keyword belongs to one command, and so names all its levels.
      for (const [level, fit] of levels.entries()) if (name === fit || name === keyword) this.#namedLevels.add(level);
      this.hasKeyword ||= name === keyword;
      this.namingWords++;
      points += purpose / 4;
    }
    return points;
  }

  #compare(word: string, mayName: boolean) {
    const template = this.#template;
    const levels = template.names.map((_, level) => (mayName ? this.#nameFit(word, level) * POINTS.name : 0));
    const keywordFit = mayName ? similarity(word, template.keywords) ** 2 * (this.hasKeyword ? 0.4 : 1) : 0;
    const keyword = keywordFit * POINTS.keyword;
    const name = Math.max(...levels, keyword);
    // A deletion swallows no word that may be a name or a restriction, and its own name asks for no option such as `--volumes`.
    const mayBePurpose = !template.deletes || (meansDeletion(word) && Math.max(...levels) === 0);
    const purpose = mayBePurpose ? similarity(word, template.purpose) * POINTS.purpose : 0;
    const summary = template.writes
      ? Number(template.deletes === meansDeletion(word)) * similarity(word, template.summary)
      : Number(READ_VERBS.has(word)) || similarity(word, template.summary);
    return { levels, keyword, name, purpose, best: Math.max(name, purpose, summary * POINTS.summary) };
  }

  /** How well a word names a level. A second word counts little, unless it completes a name such as `add-broker`. */
  #nameFit(word: string, level: number): number {
    const [whole, part] = this.#namedLevels.has(level) ? [0.2, 1.2] : [1, 0.5];
    const fits = (this.#template.names[level] ?? []).map(
      (words, i) => similarity(word, words) * (words.length === 1 ? whole : part) * (i === 0 ? 1 : 0.9),
    );
    return Math.max(...fits);
  }
}
