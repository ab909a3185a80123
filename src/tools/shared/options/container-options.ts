import { type Command, Option } from 'commander';
import { wholeNumber } from './ottla-command.ts';

export interface ContainerOptions {
  /** False after `--no-containers`. */
  readonly containers?: boolean;
  readonly containersPort?: number;
}

export const CONTAINERS_HELP = 'let clients in containers in, too, at host.docker.internal';

/** Adds `--containers` and `--containers-port`. `defaultPort` is a text for the help. */
export function addContainerOptions(command: Command, defaultPort: string): void {
  command
    .option('--containers', CONTAINERS_HELP)
    .addOption(
      new Option('--containers-port <port>', `the port for containers, 0 for a free one (default: ${defaultPort})`)
        .argParser(wholeNumber(0, 65_535))
        .implies({ containers: true }),
    );
}
