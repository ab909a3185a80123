/** The declaration of one jopt-simple option. The tables in the `options.ts` files mirror Kafka's. */
export interface OptionDeclaration {
  readonly takes: 'nothing' | 'argument' | 'optional argument';
  /** The type in the usage table: `String`, `Integer`, `Long`, or a list of values. */
  readonly type?: string;
  /** The name of the argument in the usage table. */
  readonly argument?: string;
  readonly description: string;
  /** The values when the option is absent; the usage table shows them. Only repeatable options have several. */
  readonly defaults?: readonly string[];
  /** True when the parser itself rejects a command line without this option. */
  readonly required?: true;
  /** The separator between several values in one argument. */
  readonly separator?: string;
  /** The parser rejects this option when none of these options is given. */
  readonly onlyWith?: readonly string[];
  /** The parser rejects this option when one of these options is given. */
  readonly notWith?: readonly string[];
}

/** All options of a tool by name, without dashes, in Kafka's order of declaration. */
export type OptionDeclarations = Readonly<Record<string, OptionDeclaration>>;

/** Declares an option without argument. */
export function flag(description: string, more: Partial<OptionDeclaration> = {}): OptionDeclaration {
  return { takes: 'nothing', description, ...more };
}

/** Declares an option with an argument of type String. */
export function text(argument: string, description: string, more: Partial<OptionDeclaration> = {}): OptionDeclaration {
  return { takes: 'argument', type: 'String', argument, description, ...more };
}

/** Declares an option with an argument of type Integer. */
export function integer(
  argument: string,
  description: string,
  more: Partial<OptionDeclaration> = {},
): OptionDeclaration {
  return { takes: 'argument', type: 'Integer', argument, description, ...more };
}

/** Declares an option with an argument of type Long. */
export function long(argument: string, description: string, more: Partial<OptionDeclaration> = {}): OptionDeclaration {
  return { takes: 'argument', type: 'Long', argument, description, ...more };
}

export const ADMIN_CONFIG = text(
  'command config property file',
  'Property file containing configs to be passed to Admin Client.',
);

/** The two options that every tool with a jopt-simple parser has. */
export const HELP_AND_VERSION = {
  help: flag('Print usage information.'),
  version: flag('Display Kafka version.'),
} satisfies OptionDeclarations;
