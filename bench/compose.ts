/** `ottla compose up` with an init script. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTempDir, freePort, removeTempDir, repository, run } from '../test/support/processes.ts';
import { againstOtherClone, OTHER_CLONE } from './other-clone.ts';
import { median, type Row } from './support.ts';

const TOPICS = Array.from({ length: 20 }, (_, i) => `topic-${i}`);
const SCRIPT = `set -euo pipefail
until kafka-topics --bootstrap-server kafka:9092 --list >/dev/null 2>&1; do sleep 1; done
create() {
  echo "Creating $1"
  kafka-topics --bootstrap-server kafka:9092 --create --if-not-exists --topic "$1" --partitions "$2"
}
for entry in ${TOPICS.map((name) => `${name}:1`).join(' ')}; do create "\${entry%:*}" "\${entry#*:}"; done
`;

async function upMs(clone: string): Promise<number> {
  const cwd = createTempDir();
  const compose = (...args: string[]) => run(process.execPath, [join(clone, 'bin/ottla'), 'compose', ...args], { cwd });
  const services = {
    kafka: { image: 'apache/kafka', ports: [`${await freePort()}:9092`] },
    init: { image: 'apache/kafka', volumes: ['./init.sh:/init.sh'], command: 'bash /init.sh' },
  };
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ services }));
  writeFileSync(join(cwd, 'init.sh'), SCRIPT);
  try {
    const started = performance.now();
    const { stdout, stderr } = await compose('up', '-d');
    if (!stdout.includes(`topics created: ${TOPICS.join(', ')}`)) throw new Error(`up failed: ${stdout}${stderr}`);
    return performance.now() - started;
  } finally {
    await compose('down', '-v');
    removeTempDir(cwd);
  }
}

export async function composeUp(runs: number): Promise<Row[]> {
  const row = { name: `compose up -d, with an init script of ${TOPICS.length} topics`, unit: 'ms' };
  if (OTHER_CLONE !== undefined) return againstOtherClone(OTHER_CLONE, runs, row, upMs);
  const times: number[] = [];
  for (let i = 0; i <= runs; i++) times.push(await upMs(repository));
  // The first run fills the caches of compiled code.
  return [{ ...row, ottla: median(times.slice(1)) }];
}
