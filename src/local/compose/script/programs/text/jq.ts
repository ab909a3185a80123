/** Runs the real jq, compiled to WebAssembly. That has no files and no variables, so they are passed as input and arguments. */
import type { Jq } from 'jq-wasm';
import { reject } from '../../bash/rejected-forms.ts';
import { Options } from './options.ts';
import { eachInput, type Io, readFile, type Tool } from './tool.ts';

const FLAGS =
  'n,null-input R,raw-input s,slurp c,compact-output S,sort-keys a,ascii-output e,exit-status tab stream indent=';
const OWN_OPTIONS =
  'r,raw-output j,join-output f,from-file C,color-output M,monochrome-output unbuffered args jsonargs V,version';
const COLOR = /\p{Cc}\[[\d;]*m/gu;

/** Takes the options with two values out of `args`. */
function takeVariables(args: string[], io: Io, jq: Jq): string[] {
  const i = args.findIndex((arg) => /^--(?:arg|argjson|rawfile|slurpfile)$/.test(arg));
  if (i < 0) return [];
  const [option = '', name = '', value = reject('option', `jq ${option}`)] = args.splice(i, 3);
  const text = option.endsWith('file') ? readFile(value, io, 2) : value;
  const type = /json|slurp/.test(option) ? '--argjson' : '--arg';
  return [
    type,
    name,
    option === '--slurpfile' ? jq.raw(text, '.', ['-cs']).stdout : text,
    ...takeVariables(args, io, jq),
  ];
}

export const jqTool =
  (jq: Jq): Tool =>
  ([...args], io) => {
    const variables = takeVariables(args, io, jq);
    const options = new Options('jq', args, `${FLAGS} ${OWN_OPTIONS}`);
    if (options.has('V')) {
      io.print(`${jq.version}\n`);
      return 0;
    }
    const [first = '.', ...operands] = options.operands;
    const filter = options.has('f') ? readFile(first, io, 2) : first;
    if (/^\s*(?:import|include)\b|\binput_(?:filename|line_number)\b/.test(filter)) reject('jq', filter);
    const hasPositional = options.has('args', 'jsonargs');
    const positional = options.has('args') ? JSON.stringify(operands) : `[${operands}]`;
    const start = [
      /\$ENV\b|\benv\b/.test(filter) ? `${JSON.stringify(io.env)} as $ENV | def env: $ENV; ` : '',
      hasPositional ? `($ARGS | .positional = ${positional}) as $ARGS | ` : '',
    ].join('');
    let input = '';
    const needsInput = !options.has('n') || /\binputs?\b/.test(filter);
    const isComplete =
      !needsInput ||
      eachInput(hasPositional ? [] : operands, io, (text) => {
        input += text;
      });
    const flags = options.given.flatMap(([name, value]) =>
      name === 'indent'
        ? ['--indent', value]
        : /^(?:[nRscSae]|tab|stream)$/.test(name)
          ? `${name.length > 1 ? '--' : '-'}${name}`
          : [],
    );
    // The package adds `-M` unless it finds that word, here as a directory of modules.
    if (options.has('C') && !options.has('M')) flags.push('-C', '-L', '-M');
    const { stdout, stderr, exitCode } = jq.raw(input, ` ${start}${filter.trim() || '.'}`, [...flags, ...variables]);
    // The package trims the output, so `-r` and `-j` are applied here. Only a value's first and last line are not indented.
    const [isRaw, end] = [options.has('r', 'j') && !options.has('a'), options.has('j') ? '' : '\n'];
    for (const line of stdout ? stdout.split('\n') : []) {
      const plain = line.replaceAll(COLOR, '');
      const value = isRaw && plain.startsWith('"') ? JSON.parse(plain) : line;
      io.print(/^(?:\s|[[{]$)/.test(plain) ? `${line}\n` : value + end);
    }
    if (stderr) io.printError(`${stderr}\n`);
    return isComplete ? exitCode : 2;
  };
