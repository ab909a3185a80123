/** Prepares a syntax tree, so that ottla sees every command that the script runs. */

import type { Call, Routes } from '../call.ts';
import { toolNameOf } from '../tools.ts';
import { Calculations } from './calculations.ts';
import { valuesIn, withConditionProbes } from './condition-probes.ts';
import { restoreDeclaration } from './declared-arrays.ts';
import { HOOK_PATH, LOADED, PLAIN_BUILTINS, PRELUDE, WITH_EXIT_TRAP } from './prelude.ts';
import { repairRedirections } from './redirections.ts';
import { asSourced, repair } from './repairs.ts';
import { withRoutes } from './routes.ts';
import { isProducer, withoutSampleData } from './sample-data.ts';
import { InputIds, withoutExecInput } from './shared-input.ts';
import { withStreamedFiles } from './streamed-files.ts';
import {
  type Command,
  command,
  group,
  literal,
  mapChildren,
  mapTree,
  type Node,
  nameOf,
  nodesIn,
  type Script,
  type SimpleCommand,
  type Statement,
  statement,
  type Template,
  textOf,
  type Word,
  word,
} from './tree.ts';
import { isPlainScript, unusedValuesIn } from './unused-values.ts';
import { withValueProbes } from './value-probes.ts';
import { Fields } from './words.ts';

/** True for `while true` without a way out. */
function isEndless(loop: Node): boolean {
  const namesIn = (root: object): string[] => nodesIn(root).flatMap((node) => nameOf(node) ?? []);
  return (
    loop.type === 'While' &&
    /^(?:true|:|sleep)$/.test(namesIn(loop.condition).join()) &&
    !namesIn(loop.body).some((name) => /^(?:break|exit|return)$/.test(name))
  );
}

/** The `mapfile` of just-bash ignores `-td,`. */
function asSeparateOptions(arg: Word): Word[] {
  const [first, ...rest] = arg.parts;
  const [, flag, option, value = ''] = /^-(t?)([dnsOuC])(.*)/s.exec(textOf(first) ?? '') ?? [];
  if (option === undefined) return [arg];
  const options = [...(flag + option)].map((each) => literal(`-${each}`));
  return value || textOf(word(...rest)) !== '' ? [...options, word(...literal(value).parts, ...rest)] : options;
}

export class Rewriter {
  /** True when a script so far expands a variable. */
  usesVariables = false;
  readonly calculations: Calculations;
  readonly fields = new Fields();
  /** In `exec`, only the host name is unknown without being a gap already, so other scripts save these probes. */
  #probesConditions: boolean;
  readonly #isInit: boolean;
  readonly #parse: (text: string) => Script;
  readonly #textTools: ReadonlySet<string>;
  readonly #isUnknownVariable: (name: string) => boolean;
  readonly #functions = new Set<string>();
  /** The one node for {@link LOADED}. The interpreter takes its body when it enters it. */
  readonly #loaded = group([]);
  readonly #prelude: readonly Statement[];
  /** The definitions of the functions that `export -f` gives to later shells. */
  readonly #exported: Statement[] = [];
  readonly #inputIds: InputIds;
  #loopCount = 0;
  #inheritsErrorExit = false;

  constructor(
    parse: (text: string) => Script,
    textTools: ReadonlySet<string>,
    isUnknownVariable: (name: string) => boolean,
    isInit: boolean,
  ) {
    this.#isInit = isInit;
    this.#probesConditions = isInit;
    this.#parse = parse;
    this.#textTools = textTools;
    this.#isUnknownVariable = isUnknownVariable;
    this.calculations = new Calculations(this.#template);
    this.#inputIds = new InputIds(this.#template, textTools);
    this.#prelude = this.#linked(this.#template(PRELUDE));
  }

  /** Rewrites the whole script of a shell. */
  shell(tree: Script): Script {
    const grouped = { ...tree, statements: withoutExecInput(tree.statements) };
    const BODY = this.#inputIds.rewrite(this.#rewritten(mapTree(grouped, restoreDeclaration)), undefined).statements;
    const nodes = nodesIn(tree);
    const mayTrap = nodes.some((node) => /^(?:trap|eval|source|\.)$/.test(nameOf(node) ?? ''));
    const statements = this.#linked(mayTrap ? this.#template(WITH_EXIT_TRAP, { BODY }) : BODY);
    const all = [...this.#prelude, ...this.#exported, ...statements];
    this.#keepExported(nodes, BODY);
    return { ...tree, statements: all };
  }

  /** Rewrites the text of `eval`, or with `argv` a sourced file, to run next. */
  load(parsed: Script, { routes, input }: Call, argv: readonly string[] = []): void {
    const tree = mapTree(parsed, restoreDeclaration);
    const rewritten = this.#rewritten(argv.length > 0 ? asSourced(tree, argv, this.#template) : tree, routes);
    const { statements } = this.#inputIds.rewrite(rewritten, literal(input.id));
    this.#keepExported(nodesIn(tree), statements);
    this.#loaded.body = this.#linked(statements);
  }

  #keepExported(nodes: readonly Node[], rewritten: Statement[]): void {
    const names = nodes.flatMap((node) =>
      node.type === 'SimpleCommand' && nameOf(node) === 'export' && textOf(node.args[0]) === '-f'
        ? node.args.map(textOf)
        : [],
    );
    for (const node of names.length > 0 ? nodesIn(rewritten) : [])
      if (node.type === 'FunctionDef' && names.includes(node.name))
        this.#exported.push(...this.#linked([statement(node)]));
  }

  #linked(statements: Statement[]): Statement[] {
    return mapTree({ statements }, (node) =>
      nameOf(node) === LOADED ? this.#loaded : this.fields.linked(this.calculations.linked(node)),
    ).statements;
  }

  #rewritten(tree: Script, routes?: Routes): Script {
    const ownFunctions = new Set<string>();
    const nodes = nodesIn(tree);
    for (const node of nodes) {
      if (node.type === 'FunctionDef') for (const names of [this.#functions, ownFunctions]) names.add(node.name);
      this.#probesConditions ||=
        node.type === 'ParameterExpansion' ? node.parameter === 'HOSTNAME' : textOf(node) === 'hostname';
      this.#inheritsErrorExit ||=
        nameOf(node) === 'shopt' && /-s,.*inherit_errexit/.test(nodesIn(node).map(textOf).join());
      this.usesVariables ||= node.type === 'ParameterExpansion' || node.type === 'ArithVariable';
    }
    const isTextTool = (name: string): boolean => this.#textTools.has(name) && !this.#functions.has(name);
    const skipsRecords = this.#isInit && nodes.some(isProducer);
    const redirected = mapTree(tree, (node) => repairRedirections(node, this.#functions));
    const calculated = this.calculations.rewrite(skipsRecords ? mapTree(redirected, withoutSampleData) : redirected);
    // Both branches of a streamed call share their words, so that an optional variable is optional in each.
    const script = this.#isInit ? calculated : withStreamedFiles(calculated, this.#template);
    const unused = unusedValuesIn(script, routes === undefined && isPlainScript(tree));
    const scope = { isUnknownVariable: this.#isUnknownVariable, unused };
    const probed = mapChildren(script, (node) => withValueProbes(node, scope));
    const hooked = mapTree(probed, (node) =>
      this.#hooked(this.#probesConditions ? withConditionProbes(node, this.#template) : node, ownFunctions),
    );
    const source = nodes.flatMap((node) => (node.type === 'Statement' ? (node.sourceText ?? []) : [])).join('\n');
    return mapChildren(
      mapTree(hooked, (node) =>
        repair(node, { template: this.#template, isTextTool, source, inheritsErrorExit: this.#inheritsErrorExit }),
      ),
      (node) => withRoutes(node, routes),
    );
  }

  readonly #template: Template = (text, holes = {}) =>
    mapTree(
      this.#parse(text),
      (node) => (node.type === 'Statement' && holes[nameOf(node.pipelines[0]?.commands[0]) ?? '']) || node,
    ).statements;

  #hooked(node: Node, ownFunctions: ReadonlySet<string>): Node {
    switch (node.type) {
      case 'SimpleCommand':
        return ownFunctions.has(nameOf(node) ?? '') ? node : this.#hookedCommand(node);
      case 'While':
      case 'Until':
      case 'CStyleFor':
        // A loop over lines ends with its input.
        if (
          node.type === 'While' &&
          nodesIn({ condition: node.condition }).some((each) => nameOf(each) === '__ottla_read')
        )
          return node;
        return {
          ...node,
          body: [
            ...this.#template('if ROUND; then __ottla_code=0; else break; fi', {
              ROUND: [
                statement(
                  command(
                    HOOK_PATH,
                    'round',
                    isEndless(node) ? 'endless' : 'finite',
                    String(this.#loopCount++),
                    ...valuesIn([node.condition]),
                  ),
                ),
              ],
            }),
            ...node.body,
          ],
        };
      default:
        return node;
    }
  }

  #hookedCommand(node: SimpleCommand): Command {
    if (node.name === null) return node;
    const name = nameOf(node) ?? '';
    const [first] = node.args;
    const words = [node.name, ...node.args];
    const through = (program: string, args: Word[]): SimpleCommand => ({ ...node, name: literal(program), args });
    switch (name) {
      case 'eval':
      case 'source':
      case '.': {
        const LOAD = [statement(command(HOOK_PATH, name === 'eval' ? name : 'source', ...node.args))];
        const SET = node.assignments.length > 0 ? [statement({ ...node, name: null, args: [], redirections: [] })] : [];
        return group(this.#template(`SET; if LOAD; then ${LOADED}; fi`, { SET, LOAD }), node.redirections);
      }
      case 'builtin':
        return first && /^(?:eval|source|\.|exec|command)$/.test(textOf(first) ?? '')
          ? this.#hookedCommand({ ...node, name: first, args: node.args.slice(1) })
          : node;
      case 'export':
        return textOf(first) === '-f' ? command(':') : node;
      case 'exec':
        if (first === undefined) return node;
        return group([
          statement(through(HOOK_PATH, [literal('run'), ...node.args])),
          ...this.#template('__ottla_code=$? __ottla_trap=; exit $__ottla_code'),
        ]);
      case 'command':
        if (!textOf(first)?.startsWith('-')) return through(HOOK_PATH, [literal('run'), ...node.args]);
        return this.#lookUp(node);
      case 'type':
        return this.#lookUp(node);
      case 'read':
      case 'mapfile':
      case 'readarray': {
        // A function would not advance the descriptor.
        const { target } = node.redirections.find(({ operator }) => operator === '<&') ?? {};
        if (target?.type !== 'Word' || textOf(target) === '0')
          return this.#withDecodedItems(
            through(
              '__ottla_read',
              name === 'read' ? words.filter((each) => textOf(each) !== '--') : words.flatMap(asSeparateOptions),
            ),
          );
        return { ...through('__ottla_read', [node.name, literal('-u'), target, ...node.args]), redirections: [] };
      }
      case 'exit':
      case 'return':
        if (!/^[1-9]/.test(textOf(first) ?? '')) return node;
        return group(
          this.#template(`if ${HOOK_PATH} fail ${name}; then FAIL; ${name === 'return' ? 'else return 0; ' : ''}fi`, {
            FAIL: [statement(node)],
          }),
        );
      default: {
        if ([HOOK_PATH, ...PLAIN_BUILTINS].includes(name) || this.#textTools.has(name)) return node;
        const isProgram = name.includes('/') || (toolNameOf(name) !== undefined && !this.#functions.has(name));
        return isProgram ? through(HOOK_PATH, [literal('run'), ...words]) : through('__ottla_run', words);
      }
    }
  }

  #withDecodedItems(node: SimpleCommand): Command {
    const line = node.args.map((arg) => textOf(arg) ?? '$').join(' ');
    const array = (/^read(?: \S*)*? -\w*a (\w+)/.exec(line) ??
      /^(?:mapfile|readarray) (?:.* )?([A-Za-z_]\w*)$/s.exec(line))?.[1];
    const check = `if READ; then __ottla_code=0; else __ottla_code=$?; fi
      ${HOOK_PATH} decode $__ottla_code ${array} "\${!${array}[@]}" "\${${array}[@]}"`;
    return array ? group(this.#template(check, { READ: [statement(node)] })) : node;
  }

  /** just-bash finds only its own programs. The output passes `printf`, to stay in order with that of programs. */
  #lookUp(node: SimpleCommand): Command {
    const text = `__ottla_found=$(OWN) || __ottla_found=$(OTHER) && printf '%s\\n' "$__ottla_found"; __ottla_status $?`;
    const OWN = this.#template('{ FIND; } 2>/dev/null', { FIND: [statement({ ...node, redirections: [] })] });
    return group(
      this.#template(text, { OWN, OTHER: [statement(command(HOOK_PATH, 'find', ...node.args))] }),
      node.redirections,
    );
  }
}
