/** The part of the image's scripts that needs ottla's code. The Containerfile bundles it into dist/image.cjs. */
import { existsSync, rmSync, writeFileSync, writeSync } from 'node:fs';
import { createRequire } from 'node:module';
import { createServer } from 'node:net';
import { hostname } from 'node:os';
import { dirname } from 'node:path';
import { safeLine } from '../src/common/base/text/escape.ts';
import { originsVariable } from '../src/common/configs/env-variables.ts';
import { listOf, propertiesText, propertyOfVariable, readPropertiesFile } from '../src/common/configs/properties.ts';
import { checkWritable } from './data-directory.ts';
import { checkIsBroker, REGISTRY_ADVICE, ZOOKEEPER_ADVICE } from './other-services.ts';
import { brokerProperties, serveOptions, thisContainer } from './settings.ts';

const PROPERTIES_FILE = '/etc/kafka/kafka.properties';
/** The script `launch` opens this descriptor. */
const CONTAINER_STDOUT = 3;
const environment = { ...process.env } as Record<string, string>;
const say = (text: string): void => console.error(`ottla: ${safeLine(text)}`);

function configure(): void {
  checkWritable('the config directory', dirname(PROPERTIES_FILE));
  // Some start scripts go on after a failure. They must not find the file of an earlier start.
  rmSync(PROPERTIES_FILE, { force: true });
  const container = thisContainer(environment);
  checkIsBroker(container, hostname());
  const properties = brokerProperties(container);
  for (const name of ['log.dirs', 'metadata.log.dir'])
    for (const directory of listOf(properties.get(name))) checkWritable('the data directory', directory);
  for (const warning of container.warnings) say(warning);
  writeFileSync(PROPERTIES_FILE, propertiesText(Object.fromEntries(properties)), { mode: 0o600 });
}

async function serve(): Promise<void> {
  if (!existsSync(PROPERTIES_FILE))
    throw new Error(`/etc/confluent/docker/configure has not written ${PROPERTIES_FILE}`);
  const properties = readPropertiesFile(PROPERTIES_FILE, '/');
  const options = serveOptions(thisContainer(environment), properties, say);
  // `ottla serve` would let the raw variables win over the file. KAFKA_OPTS names a JAAS file.
  const origins = new Map([...properties.keys()].map((name) => [name, PROPERTIES_FILE]));
  for (const [name, value] of Object.entries(environment)) {
    const suffix = /^KAFKA_(?!OPTS$)(.*)/s.exec(name)?.[1];
    if (suffix === undefined) continue;
    delete process.env[name];
    const property = propertyOfVariable(suffix);
    if (properties.get(property) === value) origins.set(property, `the variable ${name}`);
  }
  Object.assign(process.env, originsVariable(origins));
  process.argv.splice(2, Number.POSITIVE_INFINITY, 'serve', '--config', PROPERTIES_FILE, ...options);
  process.once('exit', (code) => {
    if (code === 0) writeSync(CONTAINER_STDOUT, '{"event":"stopped"}\n');
  });
  const launcher: typeof import('../src/cli/main-launch.ts') = createRequire(__filename)('./launch.cjs');
  await launcher.launch('ottla');
}

function zookeeper(file: string | undefined): void {
  // A service may name the file that Kafka's images have.
  const port = Number((file && existsSync(file) && readPropertiesFile(file, process.cwd()).get('clientPort')) || 2181);
  const text = `there is no ZooKeeper in this image; its port ${port} only accepts connections. A service that runs only this can be deleted`;
  createServer((socket) => socket.destroy())
    .on('error', fail)
    .listen(port, () => say(text));
}

function fail(error: unknown): void {
  say(error instanceof Error ? error.message : String(error));
  process.exitCode = 1;
}

async function main([verb, ...words]: readonly string[]): Promise<void> {
  if (verb === 'configure') configure();
  else if (verb === 'serve') await serve();
  else if (verb === 'no-zookeeper') fail(ZOOKEEPER_ADVICE);
  else if (verb === 'no-registry') fail(REGISTRY_ADVICE);
  else zookeeper(words.find((word) => !word.startsWith('-')));
}

main(process.argv.slice(2)).catch(fail);
