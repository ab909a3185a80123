/** What each finding adds to the score of a template. The lists in `test/cli/suggestions` show the effect of a change. */

export const POINTS = {
  // A typed word is …
  name: 3,
  keyword: 2.8,
  /** In the purpose of an example, or the label of an argument, as in `broker 2`. */
  purpose: 2,
  /** Another spelling of an option. */
  optionName: 1.5,
  option: 1,
  summary: 0.8,
  /** The name of a local instance. Any other name in its place costs as much. */
  instance: 1.5,
  ignoredWord: -1.5,
  furtherValue: -0.8,
  unusedValue: -2,
  droppedOption: -1.4,

  // The template …
  typedCommand: 0.7,
  /** The command was right, and only an option was wrong. */
  typedCommandWithOption: 2,
  example: -0.2,
  unrequestedExample: -0.9,
  write: -0.3,
  rareCommand: -1,
  unnamedLevel: -1.3,
  optionalArgument: -0.2,
  freeText: -0.1,
  sample: -0.1,
  argumentPlaceholder: -0.5,
  optionPlaceholder: -1.7,
};

/** The names that users often leave out, as in `describe orders`. They cost less than `unnamedLevel`. */
export const IMPLIED_NAMES: Readonly<Record<string, number>> = {
  topic: -0.2,
  consume: -0.3,
  produce: -0.3,
  list: -0.3,
  describe: -0.3,
  group: -0.4,
  alter: -0.4,
  reset: -0.4,
  cluster: -0.5,
};

/** Each word counts a little less than the one before it: in `drop topic users`, users is the name. */
export const DECAY = 0.95;
