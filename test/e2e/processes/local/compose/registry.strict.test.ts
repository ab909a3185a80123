/** Goal: the schema registries of a compose file are services like others: listed, reachable by their names, with their settings. */

import { writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { ottla } from '../../../../support/built-ottla.ts';
import { createTempDir, freePort, removeTempDir } from '../../../../support/processes.ts';

let directory: string;
let port: number;
let registryPort: number;
beforeEach(async () => {
  directory = createTempDir();
  [port, registryPort] = [await freePort(), await freePort()];
});
afterEach(async () => {
  await compose('down', '-v');
  removeTempDir(directory);
});

const compose = (...args: string[]) =>
  ottla('ottla', ['compose', '--data-dir', join(directory, 'data'), ...args], { cwd: directory, timeoutMs: 90_000 });

function writeCompose(environment: string): void {
  const registry = `image: confluentinc/cp-schema-registry, ports: ["${registryPort}:8081"], hostname: schemas.shop`;
  writeFileSync(
    join(directory, 'compose.yaml'),
    `
services:
  kafka: { image: apache/kafka, container_name: the-kafka, ports: ["${port}:9092"] }
  schema-registry: { ${registry}, environment: { ${environment} } }
`,
  );
}

/** The status of the answer when a client uses this name for the machine. */
const statusFor = (host: string) =>
  new Promise<number | undefined>((resolve, reject) => {
    request({ port: registryPort, path: '/subjects', headers: { host } }, (response) => {
      response.resume();
      resolve(response.statusCode);
    })
      .on('error', reject)
      .end();
  });

test('a schema registry is listed with its address, answers to the names of the file, and refers to its broker', async () => {
  writeCompose('');
  const up = await compose('up', '-d');
  expect(up.stdout).toContain(`schema-registry ready on http://localhost:${registryPort}\n`);
  expect((await compose('ps')).stdout).toContain(`schema-registry  running  http://localhost:${registryPort}\n`);
  expect((await compose('ps', '-q')).stdout).toMatch(/^\d+\n$/);
  expect((await compose('port', 'schema-registry', '8081')).stdout).toBe(`localhost:${registryPort}\n`);
  expect((await compose('port', 'schema-registry', '80')).stderr).toContain(
    'no listener on port 80. Its ports: 8081\n',
  );
  for (const verb of ['restart', 'stop', 'logs', 'down']) {
    const { code, stderr } = await compose(verb, 'schema-registry');
    expect([code, stderr]).toEqual([
      1,
      'ottla compose: schema-registry runs inside the broker kafka. Name kafka instead.\n',
    ]);
  }
  expect((await compose('restart', 'schema-registry', 'kafka')).stdout).toBe('kafka restarted\n');
  for (const name of ['schema-registry', 'schemas.shop', 'the-kafka'])
    expect(await statusFor(`${name}:8081`)).toBe(200);
  expect(await statusFor('elsewhere')).toBe(403);
});

test('a registry gets the compatibility level of the file, unless somebody has set another one', async () => {
  const level = async () => (await fetch(`http://localhost:${registryPort}/config`)).json();
  writeCompose('SCHEMA_REGISTRY_AVRO_COMPATIBILITY_LEVEL: full');
  expect((await compose('up', '-d')).stderr).toBe('');
  expect(await level()).toEqual({ compatibilityLevel: 'FULL' });
  writeCompose('SCHEMA_REGISTRY_SCHEMA_COMPATIBILITY_LEVEL: none');
  expect((await compose('up', '-d')).stderr).toContain(
    'schema-registry: the compatibility level is not NONE: it was set to FULL before; to change it: curl -X PUT',
  );
  expect(await level()).toEqual({ compatibilityLevel: 'FULL' });
});

test('a wrong compatibility level is reported with the reason', async () => {
  writeCompose('KARAPACE_COMPATIBILITY: strict');
  expect((await compose('up', '-d')).stderr).toMatch(/schema-registry: the compatibility level is not STRICT: Invalid/);
});

test('the registry of a broker with SASL requires credentials, and gets its compatibility level', async () => {
  writeFileSync(
    join(directory, 'compose.yaml'),
    `
services:
  kafka:
    image: apache/kafka
    ports: ["${port}:9092"]
    environment:
      KAFKA_LISTENERS: CLIENTS://:9092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: CLIENTS://localhost:${port}
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CLIENTS:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_SASL_ENABLED_MECHANISMS: PLAIN
      KAFKA_LISTENER_NAME_CLIENTS_PLAIN_SASL_JAAS_CONFIG: org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";
  schema-registry:
    image: confluentinc/cp-schema-registry
    ports: ["${registryPort}:8081"]
    environment: { SCHEMA_REGISTRY_SCHEMA_COMPATIBILITY_LEVEL: full }
`,
  );
  expect((await compose('up', '-d')).stdout).toContain(
    `schema-registry ready on http://localhost:${registryPort} with the credentials of`,
  );
  expect(await statusFor('localhost')).toBe(401);
  const headers = { Authorization: `Basic ${btoa('alice:secret')}` };
  const response = await fetch(`http://localhost:${registryPort}/config`, { headers });
  expect(await response.json()).toEqual({ compatibilityLevel: 'FULL' });
});
