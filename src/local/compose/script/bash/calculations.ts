/**
 * Moves the arithmetic of a script from just-bash to arithmetic.ts. A probe prints each result. It runs in a subshell, so its
 * assignments reach the script through one shared node, which just-bash evaluates right after it.
 */
import type { Call, Result } from '../call.ts';
import { ArithmeticError, evaluate, type Operands } from './arithmetic.ts';
import { disguiseArithmetic, isCounting } from './double-parentheses.ts';
import { HOOK_PATH } from './prelude.ts';
import { describeForm } from './rejected-forms.ts';
import {
  type Arithmetic,
  type ArithmeticExpression,
  type Command,
  command,
  group,
  literal,
  mapTree,
  type Node,
  nameOf,
  nodesIn,
  outputOf,
  type Part,
  quoted,
  type Redirection,
  statement,
  type Template,
  textOf,
  type Word,
  word,
} from './tree.ts';

/**
 * `integer` is the value of a variable that may have been declared with `-i`. `bounds` only assigns, and fails unless the
 * result is 0.
 */
type Mode = 'expansion' | 'condition' | 'integer' | 'bounds';

const ZERO: Arithmetic = { type: 'ArithNumber', value: 0 };
const EFFECTS = '__ottla_effects';
/** An offset before the start yields nothing, and an end before the offset is an error. */
const BOUNDS = `, __ottla_from += __ottla_from < 0 ? __ottla_size : 0, __ottla_from = __ottla_from < 0 ? __ottla_size + 1 : __ottla_from,
  __ottla_count < 0 && __ottla_from <= __ottla_size && __ottla_size + __ottla_count < __ottla_from`;
const NAME = /(?<![\w#])(?!__ottla)([A-Za-z_]\w*)(?![\w#]|\s*=[^=])(\[?)/g;
const COMPARISONS: Readonly<Record<string, string>> = {
  '-eq': '==',
  '-ne': '!=',
  '-lt': '<',
  '-le': '<=',
  '-gt': '>',
  '-ge': '>=',
};

const text = (value: string): Part => ({ type: 'Literal', value });
const unquoted = ({ parts }: Word): Part[] =>
  parts.flatMap((part) =>
    part.type === 'DoubleQuoted'
      ? part.parts
      : part.type === 'Glob'
        ? text(part.pattern)
        : part.type === 'SingleQuoted'
          ? text(part.value)
          : part,
  );

export class Calculations {
  readonly #effects: ArithmeticExpression = { type: 'ArithmeticExpression', expression: ZERO, originalText: EFFECTS };
  readonly #template: Template;
  readonly #integers = new Set<string>();

  constructor(template: Template) {
    this.#template = template;
  }

  rewrite<T extends object>(tree: T): T {
    for (const node of nodesIn(tree))
      if (
        node.type === 'SimpleCommand' &&
        /^(?:declare|typeset|local)$/.test(nameOf(node) ?? '') &&
        /^-\w*i/.test(textOf(node.args[0]) ?? '')
      )
        for (const { parts } of node.args) this.#integers.add(textOf(parts[0])?.split('=', 1).join() ?? '');
    return mapTree(tree, (node) => this.#rewritten(node));
  }

  /** Each pass over the tree copies the shared node. This puts it back. */
  linked(node: Node): Node {
    return node.type === 'ArithmeticExpression' && node.originalText === EFFECTS ? this.#effects : node;
  }

  #rewritten(node: Node): Node | Node[] {
    switch (node.type) {
      case 'ArithmeticExpansion':
        return this.#calculation('expansion', this.#partsOf(node.expression));
      case 'ArithmeticCommand':
        return this.#test(this.#partsOf(node.expression), node.redirections);
      case 'ParameterExpansion':
        return this.#element(node) ?? this.#substring(node);
      case 'CondBinary': {
        const operator = COMPARISONS[node.operator];
        return operator
          ? this.#condition([
              text('(0+'),
              ...unquoted(node.left),
              text(`+0)${operator}(0+`),
              ...unquoted(node.right),
              text('+0)'),
            ])
          : node;
      }
      case 'Assignment':
        return node.value && this.#integers.has(node.name)
          ? { ...node, value: word(...this.#calculation('integer', unquoted(node.value), node.name)) }
          : node;
      case 'SimpleCommand':
        if (nameOf(node) === 'let')
          return this.#test(node.args.flatMap((arg) => [text(','), ...unquoted(arg)]).slice(1), node.redirections);
        return /^(?:declare|typeset|local)$/.test(nameOf(node) ?? '') && /^-\w*i/.test(textOf(node.args[0]) ?? '')
          ? { ...node, args: node.args.map((arg) => this.#declared(arg)) }
          : node;
      case 'CStyleFor': {
        const header = [node.init, node.condition, node.update];
        if (isCounting(header.map((each) => each?.originalText).join(';'))) return node;
        const [first = [], test = [], next = []] = header.map((each) => (each ? this.#partsOf(each) : [text('1')]));
        const [START = [], STEP = []] = [first, next].map((parts) => [
          statement(command(':', word(...this.#calculation('expansion', parts)))),
        ]);
        const TEST = [statement(this.#test(test))];
        // `continue` leads to the condition, so the step is there. The variable is set as late as possible, for nested loops.
        const loop = `START; __ottla_first=1; while if [[ ! \${__ottla_first-} ]]; then STEP; fi; __ottla_first=; TEST; do BODY; done`;
        return group(this.#template(loop, { START, TEST, STEP, BODY: node.body }), node.redirections);
      }
      default:
        return node;
    }
  }

  /** In `${list[$((…))]}`, just-bash may take the subscript for a command. */
  #element(node: Extract<Part, { type: 'ParameterExpansion' }>): Part[] | undefined {
    const [, name, originalText] = /^(\w+)\[(\$\(\(.*\)\))\]$/s.exec(node.parameter) ?? [];
    if (originalText === undefined) return undefined;
    const index = this.#partsOf({ ...this.#effects, originalText });
    return [
      ...this.#calculation('bounds', [text('__ottla_index='), ...index, text(',0')]),
      ...this.#substring({ ...node, parameter: `${name}[$__ottla_index]` }),
    ];
  }

  /** just-bash cannot run a command in an offset, and gets negative bounds wrong. */
  #substring(node: Extract<Part, { type: 'ParameterExpansion' }>): Part[] {
    if (node.operation?.type !== 'Substring') return [node];
    const { offset, length } = node.operation;
    const source = `${offset.originalText}:${length?.originalText}`;
    const isList = /[@*]\]?$/.test(node.parameter);
    if (!(isList ? /\$\((?!\()|`|[<>]/ : /\$\(|[-`]/).test(source)) return [node];
    const parts = [
      text('__ottla_from=(0+'),
      ...this.#partsOf(offset),
      text('+0),__ottla_count=(0+'),
      ...(length ? this.#partsOf(length) : []),
      text('+0),__ottla_size='),
      { ...node, operation: { type: 'Length' } } as const,
      text(isList ? ',0' : BOUNDS),
    ];
    const variable = (name: string): ArithmeticExpression => ({
      type: 'ArithmeticExpression',
      expression: { type: 'ArithVariable', name },
    });
    const operation = {
      ...node.operation,
      offset: variable('__ottla_from'),
      length: length && variable('__ottla_count'),
    };
    return [...this.#calculation('bounds', parts), { ...node, operation }];
  }

  #declared(arg: Word): Word {
    const [first, ...rest] = unquoted(arg);
    const [, name, value = ''] = /^(\w+=)(.*)/s.exec(textOf(first) ?? '') ?? [];
    return name ? word(text(name), ...this.#calculation('integer', [text(value), ...rest])) : arg;
  }

  /** bash expands the text as if it were in double quotes. */
  #partsOf({ originalText = '' }: ArithmeticExpression): Part[] {
    const [parsed] = nodesIn(
      this.rewrite({ statements: this.#template(disguiseArithmetic(`__ottla_text="${originalText}"`)) }),
    ).filter((node) => node.type === 'Assignment');
    return unquoted(parsed?.value ?? word());
  }

  /** After the text come the variables in it: each name, its declaration, the number of its keys, the keys and the values. */
  #calculation(mode: Mode, parts: Part[], target?: string): Part[] {
    const source = parts.map((part) => textOf(part) ?? '#').join('');
    const variables = Array.from(source.matchAll(NAME), ([, name, bracket]) =>
      bracket
        ? `${name} "$(declare -p ${name} 2>&1)" "\${#${name}[@]}" "\${!${name}[@]}" "\${${name}[@]}"`
        : `${name} '' 1 0 "\${${name}${mode === 'expansion' ? '' : '-'}}"`,
    );
    const status = parts.some(({ type }) => type === 'CommandSubstitution') ? '$?' : "''";
    const declaration = target ? `"$(declare -p ${target} 2>&1)"` : "'declare -i'";
    const [parsed] = nodesIn(this.#template(`: ${status} ${declaration} ${[...new Set(variables)].join(' ')}`)).filter(
      (node) => node.type === 'SimpleCommand',
    );
    const length: ArithmeticExpression = { type: 'ArithmeticExpression', expression: ZERO };
    return [
      outputOf(command(HOOK_PATH, 'calculate', mode, quoted(...parts), ...(parsed?.args ?? []))),
      {
        type: 'ParameterExpansion',
        parameter: '#',
        operation: { type: 'Substring', offset: { ...length, originalText: EFFECTS }, length },
      },
    ];
  }

  #condition(parts: Part[]): Extract<Node, { type: 'CondBinary' }> {
    return {
      type: 'CondBinary',
      operator: '!=',
      left: word(...this.#calculation('condition', parts)),
      right: literal('0'),
    };
  }

  #test(parts: Part[], redirections: Redirection[] = []): Command {
    return { type: 'ConditionalCommand', expression: this.#condition(parts), redirections };
  }

  /**
   * Answers the probe. A text describes a rejected form.
   * @param placeholder of an unknown operand, which then stands for each result
   */
  answer(
    { args: [mode, source = '', status, declaration = '', ...words], variables }: Call,
    placeholder: string | undefined,
  ): Result | string {
    this.#effects.expression = ZERO;
    const code = Number(status || (variables.get('__ottla_keep') ?? 0));
    if (!/^declare -\w*i/.test(declaration)) return { code, stdout: source };
    const known = new Map<string, { isAssociative: boolean; values: Map<string, string | undefined> }>();
    while (words.length > 0) {
      const [name = '', declared = '', count] = words.splice(0, 3);
      const values = new Map(words.splice(0, Number(count)).map((key) => [key, words.shift()]));
      known.set(name, { isAssociative: /^declare -\w*A/.test(declared), values });
    }
    const placeOf = (name: string, key = '0') => {
      const variable = known.get(name) ?? { isAssociative: false, values: new Map([['0', variables.get(name)]]) };
      known.set(name, variable);
      const end = () => Number([...variable.values.keys()].at(-1)) + 1;
      return {
        ...variable,
        key: variable.isAssociative
          ? key.replace(/^'(.*)'$/, '$1')
          : key.startsWith('-')
            ? String(end() + Number(key))
            : key,
      };
    };
    const add = (right: Arithmetic): void => {
      this.#effects.expression = { type: 'ArithBinary', operator: ',', left: this.#effects.expression, right };
    };
    const operands: Operands = {
      isAssociative: (name) => placeOf(name).isAssociative,
      get: (name, subscript) => placeOf(name).values.get(placeOf(name, subscript).key) ?? '',
      set(variable, subscript, number) {
        const { values, key } = placeOf(variable, subscript);
        values.set(key, String(number));
        // just-bash stores this as it is, so a text keeps all 64 bits.
        const value = Object.assign({ ...ZERO }, { value: placeholder ?? String(number) });
        add({
          type: 'ArithAssignment',
          operator: '=',
          variable,
          value,
          ...(subscript !== undefined && { stringKey: key }),
        });
        add(ZERO);
      },
    };
    const unknown = mode === 'condition' ? undefined : placeholder;
    try {
      const value = evaluate(source, operands);
      if (mode === 'integer' && !Number.isSafeInteger(Number(value))) return describeForm('integer', source);
      if (mode === 'bounds' && value !== 0n && !unknown)
        return describeForm('arithmetic', 'a substring ends before its start');
      return { code, stdout: unknown ?? (mode === 'bounds' ? '' : String(value)) };
    } catch (error) {
      if (!(error instanceof ArithmeticError)) throw error;
      const message = `${source.trim()}: ${error.message}`;
      if (mode === 'condition') return { code: 0, stdout: '0', stderr: `bash: ${message}\n` };
      return unknown ? { code, stdout: unknown } : describeForm('arithmetic', message);
    }
  }
}
