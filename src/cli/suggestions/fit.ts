/** Fits a typed line to one template: which words name the command, which become options, and which are values. */
import type { Option } from 'commander';
import { FilledTemplate, takes } from './filled-template.ts';
import { accepts, findOption, optionNamed, optionWithInitial } from './options.ts';
import { DECAY, POINTS } from './points.ts';
import type { Slot, Template } from './templates.ts';
import type { Token, TypedLine } from './typed-line.ts';
import { kindOf } from './values.ts';
import { FILLERS, meansDeletion, READ_VERBS, similarity, stemsOf } from './vocabulary.ts';
import { WordMatch } from './word-match.ts';

export class Fit {
  readonly template: Template;
  readonly filled: FilledTemplate;
  /** The options that the command lacks. */
  readonly dropped: string[] = [];
  score = 0;
  /** False for a line that is only plausible if its unknown word is a name. */
  explainsUnknown = false;

  readonly #line: TypedLine;
  readonly #words: WordMatch;
  readonly #slots: readonly Slot[];
  readonly #unread: Token[];
  readonly #values: string[] = [];
  /** The words after dropped options, which may be their values or else arguments. */
  readonly #doubtfulValues: string[] = [];
  #ignoresTypedCommand = false;

  /** @param instances the names of the local instances */
  constructor(template: Template, line: TypedLine, instances: readonly string[]) {
    this.template = template;
    this.filled = new FilledTemplate(template);
    this.#line = line;
    this.#words = new WordMatch(template);
    this.#slots = template.stages.flatMap(({ slots }) => slots);
    this.#unread = [...line.tokens];
    this.#readTokens();
    const add = (value: string): void => {
      this.score += this.filled.addValue(value, instances.includes(value), this.#words.hasPurpose);
    };
    for (const value of this.#values) add(value);
    for (const value of this.#doubtfulValues)
      if (this.filled.openSlots.some((slot) => !slot.keepsSample && takes(slot, value))) add(value);
    if (line.rest.length > 0 && template.command.registeredArguments.at(-1)?.name() !== 'command')
      this.dropped.push('--');
    this.score +=
      this.#words.cost +
      this.filled.cost +
      Number(template.isExample) * (this.#words.hasPurpose ? POINTS.example : POINTS.unrequestedExample) +
      Number(this.#isTypedCommand && template.command.commands.length === 0) *
        (this.#hasWrongOption ? POINTS.typedCommandWithOption : POINTS.typedCommand) +
      Number(template.writes) * POINTS.write +
      Number(template.isRare) * POINTS.rareCommand;
  }

  /** True when the template may be suggested, whatever its score. */
  get isPlausible(): boolean {
    const { writes, deletes, isExample, isTool } = this.template;
    const { namesCommand, hasPurpose, asksForDeletion } = this.#words;
    if (this.#ignoresTypedCommand || !(this.explainsUnknown || this.#beginsWithName)) return false;
    if (deletes && this.#hasWrongOption && !this.#isTypedCommand) return false;
    if (deletes ? !asksForDeletion : writes && !namesCommand && !hasPurpose) return false;
    // The examples of Kafka's tools show their required options.
    return !isExample || isTool || hasPurpose || this.filled.isComplete;
  }

  /** True when the user has named a command that ottla knows, but with an option that it lacks. */
  get #hasWrongOption(): boolean {
    return (
      this.#line.command?.commands.length === 0 &&
      this.#line.tokens.some(({ isUnknown, isOption }) => isUnknown && isOption)
    );
  }

  get #isTypedCommand(): boolean {
    return this.template.command === this.#line.command;
  }

  /** True for a line such as `orders info`. */
  get #beginsWithName(): boolean {
    const [first, ...others] = this.#line.tokens;
    const { writes, isRare } = this.template;
    const isName = first?.isUnknown === true && this.#values[0] === first.text && !this.filled.hasDoubtfulValues;
    const needsName = this.#slots.some((slot) => !slot.isOptional);
    return isName && needsName && others.length === 1 && this.#words.namesCommand && !writes && !isRare;
  }

  #readTokens(): void {
    let weight = 1;
    for (let token = this.#unread.shift(); token !== undefined; token = this.#unread.shift()) {
      const { namingWords } = this.#words;
      const points = token.isOption ? this.#readOption(token) : this.#readWord(token);
      this.score += points * weight;
      if (points > 0) weight *= DECAY;
      if (token.isUnknown) this.explainsUnknown = points > POINTS.summary || this.#excuses(token, points);
      // `groups` is ottla's command, and no part of `share-groups`.
      this.#ignoresTypedCommand ||= token.command !== undefined && this.template.isTool && this.template.writes;
      if (token.command === undefined || this.#words.namingWords > namingWords) continue;
      // A mere mention is enough for a command with subcommands: `topics export` leads to `consume`.
      this.#ignoresTypedCommand ||= points <= 0 || token.command.commands.length === 0 || this.template.deletes;
    }
  }

  /** True when the template is an answer although it says little about the unknown word. */
  #excuses({ text, isOption, stems }: Token, points: number): boolean {
    if (isOption) return false;
    // An example has a place for the config or the text, as in `produce orders hello`.
    const hasPlace = kindOf(text) === 'pair' ? this.template.isExample : this.template.stages[0]?.start === 'echo';
    // In `start broker`, it adds nothing.
    if (this.#isTypedCommand && (hasPlace || (points > 0 && this.template.command.commands.length === 0))) return true;
    // In `logs orders`, the unknown word is only a name.
    return this.#words.hasKeyword || (points > 0 && (READ_VERBS.has(stems.join()) || meansDeletion(stems.join())));
  }

  /** Returns the points. */
  #readWord(token: Token): number {
    const { text, stems } = token;
    const mayBeOption = token.command === undefined && (!FILLERS.has(text) || text === 'by');
    const named = mayBeOption ? optionNamed(this.template.command, stems, this.#valueAfter(token)) : undefined;
    // `broker 2` is an id, and `--brokers 2` a count.
    const option = named?.long === `--${text}s` ? undefined : named;
    // After two values, the words are a text to send.
    if (FILLERS.has(text) && option === undefined && this.#values.length < 2) return 0;
    const points = this.#words.add(token, true);
    if (this.#labelsArgument(token)) return Math.max(points, POINTS.purpose);
    if (option !== undefined && (points <= POINTS.purpose || this.#slots.some((slot) => slot.option === option))) {
      this.#addOption(option, token);
      return Math.max(points, option.long === `--${text}` ? POINTS.optionName : POINTS.option);
    }
    if (points > 0 || token.command !== undefined) return points;
    const isIgnored = token.isNoun || /^(?:record|message|list)$/.test(stems.join());
    this.#ignoresTypedCommand ||= token.isNoun ? this.template.writes : isIgnored && this.template.deletes;
    if (!isIgnored) this.#values.push(text);
    return isIgnored ? POINTS.ignoredWord : 0;
  }

  /** Returns the points. */
  #readOption(token: Token): number {
    const { command } = this.template;
    const { text: flag } = token;
    const value = this.#valueAfter(token);
    const known = token.isUnknown && this.#isTypedCommand ? undefined : findOption(command, flag);
    if (known !== undefined && accepts(command, known, value)) {
      this.#addOption(known, token, flag);
      return POINTS.option;
    }
    if (/^(?:--help|-h)$/.test(flag)) return 0;
    // An option stands for a subcommand in `users --list`, but never for another command.
    const points = this.#words.add(token, command.parent === this.#line.command);
    const isLabel = this.#labelsArgument(token);
    const mayAbbreviate = points === 0 && this.#isTypedCommand && !this.template.deletes;
    const byInitial = mayAbbreviate ? optionWithInitial(command, flag, value) : undefined;
    // Its value is missing, too.
    const lacksValue = token.isUnknown && value === undefined && points === 0;
    const misspelt = lacksValue ? findOption(command, `--${token.stems.join('-')}`) : undefined;
    const option = isLabel ? undefined : (optionNamed(command, token.stems, value) ?? byInitial ?? misspelt);
    // A switch such as `--profiles` would lose the name of the cluster.
    if (option !== undefined && (option.required || flag !== '--profile')) {
      this.#addOption(option, token);
      return POINTS.optionName;
    }
    if (points > 0 || isLabel) {
      if (token.value !== undefined) this.#values.push(token.value);
      return points || POINTS.option;
    }
    this.dropped.push(flag);
    if (token.value === undefined && value !== undefined && this.#unread.shift()) this.#doubtfulValues.push(value);
    return POINTS.droppedOption;
  }

  #valueAfter({ value }: Token): string | undefined {
    return value ?? (this.#unread[0]?.isOption ? undefined : this.#unread[0]?.text);
  }

  /** True for a word such as `topic` or `--name` before the value of an argument, and for any option before a file. */
  #labelsArgument(token: Token): boolean {
    const value = this.#valueAfter(token);
    if (value === undefined || token.command !== undefined) return false;
    const fitsAny = token.isOption && (/^--(?:name|to|into)$/.test(token.text) || kindOf(value) === 'file');
    const isLabel = ({ valueName = '' }: Slot): boolean =>
      fitsAny || similarity(token.stems.join(), stemsOf(valueName)) > 0;
    return this.#slots.some((slot) => slot.option === undefined && isLabel(slot) && takes(slot, value));
  }

  #addOption(option: Option, token: Token, flag = option.long ?? ''): void {
    const value = this.#valueAfter(token);
    const takesValue = option.required || option.optional;
    // A switch may replace an option with a value, as `--exit` does `--timeout 2s`.
    const isValueObsolete = flag !== token.text && (value === 'true' || kindOf(value ?? '') === 'duration');
    if ((takesValue || isValueObsolete) && token.value === undefined && value !== undefined) this.#unread.shift();
    this.filled.addOption(option, flag, takesValue ? (value ?? (option.required ? 'VALUE' : undefined)) : undefined);
  }
}
