/** The common part of the subcommands of `ottla compose`. */
import { safeLine } from '../../../base/text/escape.ts';
import type { ComposeError } from '../../../cluster/compose/project/problems.ts';
import { PortError } from '../../../cluster/layout.ts';
import { classifyError } from '../../framework/classify-error.ts';
import type { CommandDeclaration } from '../../framework/declaration.ts';
import { CommandError } from '../../framework/error.ts';
import { option } from '../../framework/options/option.ts';
import { collect, notEmpty } from '../../framework/options/values.ts';
import type { Result } from '../../framework/render.ts';
import type { ComposeContext, ComposeOptions } from './context.ts';

interface Subcommand<Options, Json> extends Omit<CommandDeclaration, 'run'> {
  /** Docker's options that have no meaning without containers, separated by ` | `. They are accepted and ignored. */
  readonly ignored?: string;
  /** False for a subcommand that reads no compose file. */
  readonly readsFile?: false;
  /** True for a subcommand that stops or removes services. */
  readonly interrupts?: boolean;
  run(context: ComposeContext, args: readonly string[], options: Options): Promise<Result<Json> | undefined>;
}

export const SERVICES = { '[services...]': 'Service names (default: all)' };

/**
 * As with Docker, the working directory determines the project. Prints a notice if the user has selected another
 * instance.
 */
async function announceProject({ io, project }: ComposeContext): Promise<void> {
  const { localInstances } = await import('../../../instances/instances.ts');
  const { announceInstance, otherSelected } = await import('../../instances/choose-instance.ts');
  const all = localInstances(io.env);
  const ids = project.clusters().map(({ spec }) => spec.clusterId);
  const own = all.find(({ clusterId = '' }) => ids.includes(clusterId));
  if (own !== undefined && otherSelected(own, all, io.env) !== undefined) await announceInstance(own, all, io);
}

/** Adds the options that may also follow a subcommand to a declaration, and gives its action the project. */
export function defineSubcommand<Options = object, Json = never>(
  own: Subcommand<Options, Json>,
): CommandDeclaration<Options & ComposeOptions, Json> {
  return {
    ...own,
    json: 'lines',
    options(io) {
      const ignored = own.ignored?.split(' | ').map((flags) => option(flags)) ?? [];
      const all = [...(own.options?.(io) ?? []).flat(), ...ignored];
      // `logs -f` and `rm -f` have Docker's meaning.
      const file = all.some(({ short }) => short === '-f') ? '--file <file>' : '-f, --file <file>';
      return [all, option(file, undefined, collect), option('--data-dir <dir>', undefined, notEmpty)];
    },
    configure(command) {
      for (const late of command.options)
        if (/^(?:file|dataDir|output|json)$/.test(late.attributeName())) late.implies({ hasLateOptions: true });
      own.configure?.(command);
    },
    async run(args, options, io) {
      try {
        const context = (await import('./files.ts')).openProject(options, io, own.readsFile);
        if (own.interrupts && (options.file ?? options.projectName ?? options.dataDir) === undefined)
          await announceProject(context);
        return await own.run(context, args, options);
      } catch (error) {
        // Further lines are indented, so that a name from the file cannot pass for another message.
        const { lines } = error as Partial<ComposeError>;
        if (lines !== undefined) throw new CommandError('INVALID_INPUT', lines.map(safeLine).join('\n  '));
        const held =
          error instanceof PortError &&
          (await import('../../../instances/ports.ts')).heldPortError(error.port, error.remedy, io.env);
        const { code, message, details } = await classifyError(held || error);
        throw new CommandError(code, message.replaceAll('\n', '\n  '), details);
      }
    },
  };
}
