/** The variables for a project's files: those of the shell, then those of `.env` or `--env-file`. */
import { join, resolve } from 'node:path';
import { ClusterError } from '../../cluster/layout.ts';
import { type BadLine, readEnvFile } from './env-file.ts';
import { type Environment, lookupIn, type VariableLookup } from './interpolation.ts';
import type { ParseContext } from './parse-context.ts';

const PIPE = /^\/dev\/(?:stdin$|fd\/)|\/self\/fd\//;

export interface Variables {
  readonly lookup: VariableLookup;
  readonly badLines: readonly BadLine[];
}

/** Adds the variables of files to `outer`, which wins. A later file wins over an earlier one. */
export function withEnvFiles(outer: Variables, paths: readonly string[], context: ParseContext): Variables {
  const found = new Map<string, string>();
  const lookup: VariableLookup = (name) => outer.lookup(name) ?? found.get(name);
  const badLines = paths.flatMap((path) => readEnvFile(path, found, { lookup, context }));
  return { lookup, badLines: [...outer.badLines, ...badLines] };
}

/** Docker reads these files a second time, with the values of the first. That changes no value, but it can fail. */
function withProjectFiles(outer: Variables, paths: readonly string[], context: ParseContext): Variables {
  const variables = withEnvFiles(outer, paths, context);
  try {
    withEnvFiles(variables, paths, context.fork());
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    context.report({ message: `Docker rejects ${error.message}` });
  }
  return variables;
}

/** The `.env` of a directory, if it has one. A directory with this name is often a virtual environment of Python. */
export function dotEnvIn(directory: string, { fileSystem }: ParseContext): string[] {
  const path = join(directory, '.env');
  return fileSystem.exists(path) && !fileSystem.isDirectory(path) ? [path] : [];
}

export interface VariableSources {
  readonly env: Environment;
  /** The files of `--env-file`; they replace every `.env`. */
  readonly envFiles: readonly string[];
  /** The directory that the paths in COMPOSE_ENV_FILES start from. */
  readonly cwd: string;
  /** The directories whose `.env` counts; the first one wins. */
  readonly directories: readonly string[];
}

/** Throws ClusterError when a file that is named cannot be read. */
export function projectVariables(
  { env, envFiles, cwd, directories }: VariableSources,
  context: ParseContext,
): Variables {
  const shell: Variables = { lookup: lookupIn(env), badLines: [] };
  const fromVariable = (env['COMPOSE_ENV_FILES'] ?? '')
    .split(',')
    .flatMap((path) => (path === '' ? [] : resolve(cwd, path)));
  const explicitFiles = envFiles.length > 0 ? envFiles : fromVariable;
  // Node itself reads the file of an --env-file, wherever the option appears, and so drains a pipe.
  const pipe = envFiles.find((path) => PIPE.test(path) && context.readText(path).text === '');
  if (pipe !== undefined)
    throw new ClusterError(
      `the pipe ${pipe} of --env-file is empty, because Node has read it; name it in COMPOSE_ENV_FILES`,
    );
  if (explicitFiles.length > 0) return withProjectFiles(shell, explicitFiles, context);
  if (/^(?:1|t|true)$/i.test(env['COMPOSE_DISABLE_ENV_FILE'] ?? '')) return shell;
  return [...new Set(directories)].reduce(
    (outer, directory) => withProjectFiles(outer, dotEnvIn(directory, context), context),
    shell,
  );
}

/**
 * Reports the lines that Docker rejects. A line is fatal when the files use a variable that it may have been meant to
 * set. Returns true if one is.
 */
export function reportBadLines(badLines: readonly BadLine[], context: ParseContext): boolean {
  const isFatal = ({ words }: BadLine): boolean =>
    words.some((word) => context.usedVariables.has(word) || word.startsWith('COMPOSE_'));
  for (const line of badLines) context.report({ message: line.text, isFatal: isFatal(line) });
  return badLines.some(isFatal);
}
