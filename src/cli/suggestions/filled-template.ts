/** Puts the user's options and values into the slots of one template, and writes the resulting command line. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Option } from 'commander';
import { suggestedCommand } from '../../common/base/text/suggested-command.ts';
import { findOption, isTargetOption } from './options.ts';
import { POINTS } from './points.ts';
import type { Slot, Stage, Template } from './templates.ts';
import { acceptedKinds, kindOf } from './values.ts';

export function takes({ valueName, sample = '' }: Slot, value: string): boolean {
  if (valueName === undefined) return false;
  const kind = kindOf(value);
  // The example gives the name of a config, and the user its value. A bare number would be taken for milliseconds.
  if (/=\d/.test(sample) && kind === 'duration') return true;
  return (
    acceptedKinds(valueName)?.includes(kind) ??
    (sample === '' ? kind === 'name' : kind !== 'name' && kind === kindOf(sample))
  );
}

const takesFreeText = (slot: Slot): boolean => takes(slot, 'any text');

export class FilledTemplate {
  /** True when a value has no slot, or is a second name, such as `prod` in `delete topic orders on prod`. */
  hasDoubtfulValues = false;
  readonly #template: Template;
  readonly #slots: readonly Slot[];
  readonly #values = new Map<Slot, string[]>();
  /** The options for which the template has no slot. */
  readonly #options: { readonly option: Option; readonly words: readonly string[] }[] = [];

  constructor(template: Template) {
    this.#template = template;
    this.#slots = template.stages.flatMap(({ slots }) => slots);
  }

  /** The slots that need a value, and have none from the user. */
  get openSlots(): Slot[] {
    return this.#slots.filter((slot) => slot.valueName !== undefined && !slot.isOptional && !this.#values.has(slot));
  }

  get isComplete(): boolean {
    return this.#slots.every((slot) => slot.isOptional || this.#values.has(slot));
  }

  get cost(): number {
    // With options of their own, users hardly want those of the example.
    const hasOwnOptions = this.#options.some(({ option }) => !isTargetOption(option));
    const costOf = ({ keepsSample, option }: Slot): number => {
      if (!keepsSample) return option === undefined ? POINTS.argumentPlaceholder : POINTS.optionPlaceholder;
      return this.#template.isTool ? 0 : hasOwnOptions ? POINTS.argumentPlaceholder : POINTS.sample;
    };
    return this.openSlots.reduce((sum, slot) => sum + costOf(slot), 0);
  }

  addOption(option: Option, flag: string, value: string | undefined): void {
    const values = value === undefined ? [] : [/password/i.test(option.attributeName()) ? 'VALUE' : value];
    const isFree = (slot: Slot): boolean =>
      slot.option?.attributeName() === option.attributeName() && !this.#values.has(slot);
    const slot = this.#slots.find(isFree);
    if (slot !== undefined) this.#values.set(slot, values);
    else if (value !== undefined || !this.#options.some((each) => each.option === option))
      this.#options.push({ option, words: [flag, ...values] });
  }

  /**
   * Puts a value into the first free slot for its kind, and returns the points for that. Free text comes last, so that
   * `send orders hello` finds the topic.
   * @param fillsTextOptions false when the user has not asked for the example, whose `--grep` would take any word
   */
  addValue(value: string, isInstance: boolean, fillsTextOptions: boolean): number {
    const slots = this.#slots
      .filter((slot) => takes(slot, value) && !this.#isGivenAsOption(slot))
      .filter((slot) => slot.option === undefined || fillsTextOptions || !takesFreeText(slot))
      .sort((a, b) => Number(takesFreeText(a)) - Number(takesFreeText(b)));
    const free = slots.find((slot) => !this.#values.has(slot));
    const slot =
      free ?? slots.findLast((each) => each.isVariadic || (each.option === undefined && takesFreeText(each)));
    const { writes, command } = this.#template;
    const isSecondName = !free && writes && command.name() !== 'create' && kindOf(value) === 'name';
    this.hasDoubtfulValues ||= slot === undefined || (isSecondName && !takesFreeText(slot));
    if (slot === undefined) return POINTS.unusedValue;
    this.#values.set(slot, [...(this.#values.get(slot) ?? []), value]);
    const creates = this.#options.some(({ option }) => option.long === '--create');
    if (slot.valueName === 'instance' && !creates) return isInstance ? POINTS.instance : -POINTS.instance;
    if (takesFreeText(slot)) return POINTS.freeText;
    return free === undefined ? POINTS.furtherValue : slot.isOptional ? POINTS.optionalArgument : 0;
  }

  /** @param rest `--` and all that follows it */
  line(rest: readonly string[], cwd: string): string {
    const overwrites = ({ start, slots }: Stage): boolean =>
      start === '>' && slots.some((slot) => existsSync(resolve(cwd, ...this.#wordsOf(slot))));
    return this.#template.stages.map((each) => (overwrites(each) ? '> FILE' : this.#stageText(each, rest))).join(' ');
  }

  /** True for the argument `topic` beside `--topic`. */
  #isGivenAsOption({ option, valueName }: Slot): boolean {
    return option === undefined && this.#options.some((each) => each.option.long === `--${valueName}`);
  }

  #stageText({ start, command, slots }: Stage, rest: readonly string[]): string {
    const isMain = command === this.#template.command;
    // Each command of a pipeline must reach the user's cluster.
    const options = this.#options.filter(
      ({ option, words: [flag = ''] }) => isMain || (command && isTargetOption(option) && findOption(command, flag)),
    );
    const isLeftOut = (slot: Slot): boolean =>
      !this.#values.has(slot) && (slot.isOptional || this.#isGivenAsOption(slot) || (rest.length > 0 && !slot.option));
    return suggestedCommand(start, [
      ...slots.flatMap((slot) => (isLeftOut(slot) ? [] : [slot.flag ?? [], this.#wordsOf(slot)].flat())),
      ...options.flatMap(({ words }) => words),
      ...(isMain ? rest : []),
    ]);
  }

  /** The user's values, the example's where any user could mean it, or else a placeholder. */
  #wordsOf(slot: Slot): string[] {
    const { sample = '', valueName } = slot;
    if (valueName === undefined) return [];
    const [configName = ''] = /^[\w.]+=/.exec(sample) ?? [];
    const typed = this.#values.get(slot);
    if (typed === undefined)
      return [slot.keepsSample ? sample : configName ? `${configName}VALUE` : this.#placeholder(slot)];
    if (valueName === 'text') return [typed.join(' ')];
    // `rewind 2` moves in the direction of the example.
    const prefix = /^-\d/.test(sample) ? '-' : configName;
    return typed.map((value) => (/^\d/.test(value) ? prefix + value : value));
  }

  #placeholder({ valueName = '', sample = '' }: Slot): string {
    // The file of `orders > orders.jsonl` is named after the user's topic.
    const owner = this.#slots.find((slot) => sample.startsWith(`${slot.sample}.`));
    const [name] = (owner && this.#values.get(owner)) ?? [];
    if (name !== undefined) return name + sample.slice(sample.indexOf('.'));
    return valueName === 'config' ? 'NAME=VALUE' : valueName.toUpperCase().replace(/S$|\W.*/, '');
  }
}
