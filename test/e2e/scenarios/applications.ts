/**
 * Starts the programs in `applications/`. Each takes its settings as `name=value`, and closes its consumer at the end of its
 * input. It prints `started`, then `handled PARTITION OFFSET` for each record, and `poison` for a record with that value.
 */
import { readdirSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { build } from 'esbuild';
import { cached } from '../../support/cached.ts';
import { linesOf, WITH_KAFKA_LIBRARIES } from '../../support/java.ts';
import { apacheKafka, BackgroundProcess, repository } from '../../support/processes.ts';

export type Library = 'kafkajs' | 'librdkafka' | 'java';
export type Protocol = 'classic' | 'consumer';

export interface Settings {
  readonly topic?: string;
  /** The time that each record takes. */
  readonly workMs?: number;
  /** The number of records between two commits. Without it, the library commits by itself. */
  readonly commitEvery?: number;
  /** The reaction to a poison record. `kill` ends the process without a word to the broker. Only kafkajs has `throw`.
   * Only librdkafka has `replay`, which goes back to the start once, and is no problem. */
  readonly onPoison?: 'hang' | 'seek' | 'pause' | 'close' | 'kill' | 'throw' | 'replay';
  /** The number of partitions to read with `assign()`. kafkajs cannot do that. */
  readonly assign?: number;
  /** The topic to which librdkafka copies the records in transactions. */
  readonly copyTo?: string;
  /** Lets librdkafka close its consumer after a second without records. */
  readonly endsWhenIdle?: true;
  /** A name with a dot is a property of the consumer. Undefined leaves the library's default. */
  readonly [property: `${string}.${string}`]: string | number | undefined;
}

const python = process.env['OTTLA_PYTHON'] ?? join(repository, 'node_modules/.cache/ottla-python/bin/python');
export const NEEDED_PROGRAMS = [python, apacheKafka];

const DIRECTORY = 'test/e2e/scenarios/applications';

const COMMAND_MAKERS: Record<Library, () => Promise<string[]>> = {
  async kafkajs() {
    const source = `${DIRECTORY}/application.ts`;
    const directory = await cached('ottla-scenarios', [source], async (target) => {
      await build({ entryPoints: [join(repository, source)], outfile: join(target, 'application.mjs') });
    });
    return [process.execPath, join(directory, 'application.mjs')];
  },
  librdkafka: async () => [python, join(repository, DIRECTORY, 'application.py')],
  async java() {
    const source = `${DIRECTORY}/Application.java`;
    const libraries = WITH_KAFKA_LIBRARIES.at(-1) ?? '';
    await linesOf(apacheKafka, ['install']);
    const directory = await cached('ottla-scenarios', [source], async (target) => {
      await linesOf('javac', ['-proc:none', '-cp', libraries, '-d', target, source]);
    });
    // Without the jars of the logger, a start takes half the time.
    const jars = readdirSync(dirname(libraries)).filter((name) => /^(?:kafka-clients|slf4j-api)-/.test(name));
    const classPath = [directory, ...jars.map((name) => join(dirname(libraries), name))].join(delimiter);
    return ['java', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-Xmx64m', '-cp', classPath, 'Application'];
  },
};

const commands = new Map<Library, Promise<string[]>>();

/** Returns the command that starts the application of a library. The first call compiles it. */
export function commandOf(library: Library): Promise<string[]> {
  const command = commands.get(library) ?? COMMAND_MAKERS[library]();
  commands.set(library, command);
  return command;
}

export function startApplication([program = '', ...args]: readonly string[], settings: Settings): BackgroundProcess {
  const pairs = Object.entries(settings).flatMap(([name, value]) => (value === undefined ? [] : `${name}=${value}`));
  return new BackgroundProcess(program, [...args, ...pairs], { env: { NODE_EXTRA_CA_CERTS: undefined } });
}
