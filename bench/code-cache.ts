/** Fills the new code cache, so that a group's first run is like its others. Each command has its own cache file. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { startBroker } from './support.ts';

const CLIENT_COMMANDS = [
  'ottla produce lines',
  'ottla consume lines --exit',
  'ottla topics',
  'ottla wait --topic lines --count 1',
  'kafka-topics --list',
  'kafka-console-producer --topic lines',
  'kafka-console-consumer --topic lines --from-beginning --max-messages 1',
];

/** Runs a command of a built clone, with one line on its stdin. Throws when it fails. */
export function runCommand(clone: string, line: string): void {
  const [file = '', ...args] = line.split(' ');
  execFileSync(process.execPath, [join(clone, 'bin', file), ...args], { input: 'one line\n', stdio: 'pipe' });
}

export async function warmCodeCache(clone: string): Promise<void> {
  const broker = await startBroker('ottla', { clone, options: ['--topic', 'lines'] });
  try {
    for (const line of CLIENT_COMMANDS) runCommand(clone, `${line} --bootstrap-server ${broker.bootstrap}`);
  } finally {
    await broker.stop();
  }
}
