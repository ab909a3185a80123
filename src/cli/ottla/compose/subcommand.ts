/** The common part of the subcommands of `ottla compose`. */

import { safeLine } from '../../../common/base/text/escape.ts';
import { hintedMessageOf, mapMessage } from '../../../common/base/text/hint.ts';
import { selectedProfile } from '../../../instances/profile-directory.ts';
import { PortError } from '../../../local/cluster/layout.ts';
import type { ComposeError } from '../../../local/compose/project/problems.ts';
import { classifyError } from '../../framework/classify-error.ts';
import type { CommandDeclaration } from '../../framework/declaration.ts';
import { CommandError } from '../../framework/error.ts';
import { option } from '../../framework/options/option.ts';
import { collect, notEmpty } from '../../framework/options/values.ts';
import type { CommandResult } from '../../framework/render.ts';
import type { ComposeContext, ComposeOptions } from './context.ts';

interface Subcommand<Options, Json> extends Omit<CommandDeclaration, 'run'> {
  /** Docker's options that have no meaning without containers, separated by ` | `. They are accepted and ignored. */
  readonly ignoredOptions?: string;
  /** False for a subcommand that reads no compose file. */
  readonly readsFile?: false;
  /** True for a subcommand that stops or removes services. */
  readonly isDisruptive?: boolean;
  run(context: ComposeContext, args: readonly string[], options: Options): Promise<CommandResult<Json> | undefined>;
}

export const SERVICES_ARGUMENT = { '[services...]': 'Service names (default: all)' };

/**
 * As with Docker, the working directory determines the project. Prints a notice if the user has selected another
 * instance.
 */
async function announceProject({ io, project }: ComposeContext): Promise<void> {
  const { localInstances } = await import('../../../instances/instances.ts');
  const { announceInstance } = await import('../../instances/choose-instance.ts');
  const { otherSelectedInstance } = await import('../../instances/instance-lookup.ts');
  const ids = project.clusters().map(({ spec }) => spec.clusterId);
  const { selectionOf } = await import('./context.ts');
  const all = localInstances(io.env, { ...selectionOf(project), names: [selectedProfile(io.env)] });
  const instance = all.find(({ clusterId = '' }) => ids.includes(clusterId));
  if (instance !== undefined && otherSelectedInstance(instance, all, io.env) !== undefined)
    await announceInstance(instance, all, io);
}

/** Adds the options that may also follow a subcommand to a declaration, and gives its action the project. */
export function defineSubcommand<Options = object, Json = never>(
  declaration: Subcommand<Options, Json>,
): CommandDeclaration<Options & ComposeOptions, Json> {
  return {
    ...declaration,
    json: 'lines',
    options(io) {
      const ignored = declaration.ignoredOptions?.split(' | ').map((flags) => option(flags)) ?? [];
      const all = [...(declaration.options?.(io) ?? []).flat(), ...ignored];
      // `logs -f` and `rm -f` have Docker's meaning.
      const file = all.some(({ short }) => short === '-f') ? '--file <file>' : '-f, --file <file>';
      return [all, option(file, undefined, collect), option('--data-dir <dir>', undefined, notEmpty)];
    },
    configure(command) {
      // Record that one of these options came after the subcommand, which selects the JSON format of version 0.1.0.
      for (const lateOption of command.options)
        if (/^(?:file|dataDir|output|json)$/.test(lateOption.attributeName()))
          lateOption.implies({ hasLateOptions: true });
      declaration.configure?.(command);
    },
    async run(args, options, io) {
      try {
        const context = (await import('./files.ts')).openProject(options, io, declaration.readsFile);
        if (declaration.isDisruptive && (options.file ?? options.projectName ?? options.dataDir) === undefined)
          await announceProject(context);
        return await declaration.run(context, args, options);
      } catch (error) {
        // Further lines are indented, so that a name from the file cannot pass for another message.
        const { lines } = error as Partial<ComposeError>;
        if (lines !== undefined) throw new CommandError('INVALID_INPUT', lines.map(safeLine).join('\n  '));
        const portInUseError =
          error instanceof PortError &&
          (await import('../../../instances/ports.ts')).portInUseError(error.port, error.alternative, io.env);
        const failure = await classifyError(portInUseError || error);
        throw new CommandError(
          failure.code,
          mapMessage(hintedMessageOf(failure), (text) => text.replaceAll('\n', '\n  ')),
          failure.details,
        );
      }
    },
  };
}
