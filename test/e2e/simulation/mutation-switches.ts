/**
 * Puts all mutations into one bundle, each behind a switch. A process that has warmed up can then try any of them, while a
 * bundle for each would spend most of its time in the compiler.
 */
import { readFileSync } from 'node:fs';
import { relative } from 'node:path';
import { type Plugin, transformSync } from 'esbuild';
import { parseAst } from 'vitest/node';
import type { Mutation } from './mutations.ts';

interface Range {
  readonly start: number;
  readonly end: number;
}

/** The range is the block of the innermost function around the mutation, in the file's JavaScript. */
export interface Switch extends Range {
  readonly mutation: Mutation;
  readonly mutatedBody: string;
}

export function mutatedSource({ name, file, from, to }: Mutation): string {
  const source = readFileSync(file, 'utf8');
  if (source.split(from).length !== 2) throw new Error(`"${name}": ${file} must have this text exactly once: ${from}`);
  return source.replace(from, () => to);
}

function toJavaScript(source: string): string {
  const tsconfigRaw = { compilerOptions: { verbatimModuleSyntax: true } };
  return transformSync(source, { loader: 'ts', tsconfigRaw, logLevel: 'error' }).code;
}

type SyntaxNode = Range & { readonly type?: string; readonly body?: SyntaxNode };

function innermostBody(node: unknown, change: Range): SyntaxNode | undefined {
  if (typeof node !== 'object' || node === null) return undefined;
  const { type, start, end, body } = node as SyntaxNode;
  if (start > change.start || end < change.end) return undefined;
  for (const child of Object.values(node)) {
    const inner = innermostBody(child, change);
    if (inner !== undefined) return inner;
  }
  if (!type?.includes('Function') || body?.type !== 'BlockStatement') return undefined;
  return body.start < change.start && change.end < body.end ? body : undefined;
}

export function switchOf(mutation: Mutation): Switch {
  const original = toJavaScript(readFileSync(mutation.file, 'utf8'));
  const mutated = toJavaScript(mutatedSource(mutation));
  const growth = mutated.length - original.length;
  let [start, end] = [0, original.length];
  while (start < end && original[start] === mutated[start]) start++;
  while (Math.min(end, end + growth) > start && original[end - 1] === mutated[end + growth - 1]) end--;
  const body = innermostBody(parseAst(original), { start, end });
  if (body === undefined) throw new Error(`"${mutation.name}" must change the body of one function`);
  const mutatedBody = mutated.slice(body.start, body.end + growth);
  return { mutation, start: body.start, end: body.end, mutatedBody };
}

/** A mutated body has no other switch in it, so such mutations cannot be on together. */
export function overlap(a: Switch, b: Switch): boolean {
  return a.mutation.file === b.mutation.file && a.start < b.end && b.start < a.end;
}

/** The bundle turns on the mutations whose indexes are in the global `activeMutations`. */
export function withSwitches(switches: readonly Switch[]): Plugin {
  const load = (file: string): string | undefined => {
    const own = [...switches.entries()].filter(([, { mutation }]) => mutation.file === file);
    if (own.length === 0) return undefined;
    let code = toJavaScript(readFileSync(file, 'utf8'));
    for (const [index, { start, mutatedBody }] of own.sort(([, a], [, b]) => b.start - a.start)) {
      const branch = `if (globalThis.activeMutations?.includes(${index})) { ${mutatedBody} return; }`;
      code = code.slice(0, start + 1) + branch + code.slice(start + 1);
    }
    return code;
  };
  return {
    name: 'mutation switches',
    setup: ({ onLoad }) => {
      onLoad({ filter: /\.ts$/ }, ({ path }) => {
        const contents = load(relative('.', path));
        return contents === undefined ? undefined : { contents, loader: 'js' };
      });
    },
  };
}
