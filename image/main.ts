/** The part of the image's scripts that needs ottla's code. The Containerfile bundles it into dist/image.cjs. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { createServer } from 'node:net';
import { safeLine } from '../src/base/text/escape.ts';
import { propertiesText, readPropertiesFile } from '../src/configs/properties.ts';
import { brokerProperties, serveOptions, thisContainer } from './settings.ts';

const PROPERTIES_FILE = '/etc/kafka/kafka.properties';
const environment = { ...process.env } as Record<string, string>;
const say = (text: string): void => console.error(`ottla: ${safeLine(text)}`);

function configure(): void {
  // Some start scripts go on after a failure. They must not find the file of an earlier start.
  rmSync(PROPERTIES_FILE, { force: true });
  const container = thisContainer(environment);
  const properties = brokerProperties(container);
  for (const warning of container.warnings) say(warning);
  writeFileSync(PROPERTIES_FILE, propertiesText(Object.fromEntries(properties)), { mode: 0o600 });
}

async function serve(): Promise<void> {
  if (!existsSync(PROPERTIES_FILE))
    throw new Error(`/etc/confluent/docker/configure has not written ${PROPERTIES_FILE}`);
  const options = serveOptions(thisContainer(environment), readPropertiesFile(PROPERTIES_FILE, '/'), say);
  // `ottla serve` would let the raw variables win over the file. KAFKA_OPTS names a JAAS file.
  for (const name of Object.keys(environment)) if (/^KAFKA_(?!OPTS$)/.test(name)) delete process.env[name];
  process.argv.splice(2, Number.POSITIVE_INFINITY, 'serve', '--config', PROPERTIES_FILE, ...options);
  const launcher: typeof import('../src/tools/main-launch.ts') = createRequire(__filename)('./launch.cjs');
  await launcher.launch('ottla');
}

function zookeeper(file: string | undefined): void {
  const port = Number((file && readPropertiesFile(file, process.cwd()).get('clientPort')) || 2181);
  createServer((socket) => socket.destroy())
    .on('error', fail)
    .listen(port, () => say(`there is no ZooKeeper in this image; its port ${port} only accepts connections`));
}

function fail(error: unknown): void {
  say(error instanceof Error ? error.message : String(error));
  process.exitCode = 1;
}

async function main([verb, ...words]: readonly string[]): Promise<void> {
  if (verb === 'configure') configure();
  else if (verb === 'serve') await serve();
  else zookeeper(words.find((word) => !word.startsWith('-')));
}

main(process.argv.slice(2)).catch(fail);
