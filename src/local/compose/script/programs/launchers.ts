/** The programs that run other commands. Those of just-bash lose the variables and streams, and lack common options. */
import { posix } from 'node:path';
import { SUCCESS, withCommand, withInput } from '../call.ts';
import { IMAGE_VARIABLES } from '../image.ts';
import type { Program } from './script-run.ts';
import { xargs } from './xargs.ts';

/** Splits arguments at the first that is neither an option nor the value of one. */
export function splitAtCommand(args: readonly string[], takesValue: RegExp): [options: string[], command: string[]] {
  let i = 0;
  while (/^[-+]/.test(args[i] ?? '') && args[i] !== '--') i += takesValue.test(args[i] ?? '') ? 2 : 1;
  return [args.slice(0, i), args.slice(args[i] === '--' ? i + 1 : i)];
}

export const shell: Program = async (call, run) => {
  const [options, [first, ...rest]] = splitAtCommand(call.args, /^[-+]\w*o$/);
  const has = (flag: string): boolean => options.some((each) => /^-\w+$/.test(each) && each.includes(flag));
  const flags = options
    .map((each) => (each.startsWith('-') ? each.replaceAll(/^--.*|[cils]/g, '') : each))
    .filter((each) => each.length > 1);
  const start = flags.length > 0 ? `set ${flags.join(' ')}; ` : '';
  if (has('c'))
    return call.shell(call, start + (first ?? '').replaceAll('\r\n', '\n'), rest.length > 0 ? rest : [call.name]);
  if (first === undefined || has('s'))
    return call.shell(
      withInput(call, Buffer.alloc(0)),
      start + (await run.input(call)),
      [call.name, first ?? [], rest].flat(),
    );
  const path = run.pathOf(call, posix.resolve(call.cwd, first), true);
  const script = path && run.scriptAt(path);
  return script !== undefined
    ? call.shell(call, start + script, [first, ...rest])
    : run.dispatch(withCommand(call, [first, ...rest]));
};

const env: Program = (call, run) => {
  const [options, words] = splitAtCommand(call.args, /^(?:-u|--unset)$/);
  const variables = new Map(options.includes('-i') ? [] : Object.entries(call.env));
  for (const option of options) variables.delete(option.replace(/^(?:-u|--unset=)/, ''));
  while (words[0]?.includes('=')) {
    const [name = '', ...value] = words.shift()?.split('=') ?? [];
    variables.set(name, value.join('='));
  }
  if (words.length > 0) return run.dispatch({ ...withCommand(call, words), env: Object.fromEntries(variables) });
  run.host.gaps.add(IMAGE_VARIABLES, 'assumed');
  // A placeholder would make the whole list unknown.
  if (run.host.service.hostName === undefined) variables.delete('HOSTNAME');
  return { code: 0, stdout: Array.from(variables, (pair) => `${pair.join('=')}\n`).join('') };
};

const printenv: Program = (call, run) => {
  if (call.args.length === 0) return env(call, run);
  const unset = call.args.filter((name) => call.env[name] === undefined);
  const unknown = unset.find((name) => run.isUnknownVariable(name));
  if (unknown !== undefined) return run.missing(call, `$${unknown}`, 1);
  for (const name of unset) run.host.gaps.add(`$${name}`, 'assumed');
  return {
    code: Math.sign(unset.length),
    stdout: call.args.map((name) => (name in call.env ? `${call.env[name]}\n` : '')).join(''),
  };
};

/** Changes something about a process that does not exist here. */
const wrapper: Program = (call, run) => {
  const [, command] = splitAtCommand(call.args, /^-[nuo]$/);
  return command.length > 0 ? run.dispatch(withCommand(call, command)) : SUCCESS;
};

export const LAUNCHERS = {
  sh: shell,
  bash: shell,
  env,
  printenv,
  xargs,
  nohup: wrapper,
  nice: wrapper,
  stdbuf: wrapper,
  sudo: wrapper,
  time: wrapper,
};
