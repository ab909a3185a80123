// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the texts are variables of compose files.
/** Goal: variables in compose files, and several compose files together, work as they do with `docker compose`. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { nodeFileSystem } from '../../../src/common/base/system/files/file-system.ts';
import { dataLocationOf } from '../../../src/local/compose/container/data-location.ts';
import { type ComposeFile, readComposeFile } from '../../../src/local/compose/project/file.ts';
import { warningsOf } from '../../../src/local/compose/project/problems.ts';
import type { ComposeService } from '../../../src/local/compose/project/service.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { withSlashes } from '../../support/system.ts';

/** Writes the YAML texts and the `others` (text by file name) into one directory and reads them as one compose file. */
function read(
  yamls: readonly string[],
  env: Record<string, string> = {},
  others: Record<string, string> = {},
): ComposeFile {
  const directory = createTempDir();
  try {
    const paths = yamls.map((yaml, i) => {
      const path = join(directory, `compose-${i}.yml`);
      writeFileSync(path, yaml);
      return path;
    });
    for (const [name, text] of Object.entries(others)) {
      mkdirSync(dirname(join(directory, name)), { recursive: true });
      writeFileSync(join(directory, name), text);
    }
    return readComposeFile(paths, nodeFileSystem, env);
  } finally {
    removeTempDir(directory);
  }
}

describe('variables', () => {
  const image = (text: string, env: Record<string, string>) =>
    read([`services: { kafka: { image: ${JSON.stringify(text)} } }`], env).services[0]?.image;

  test.each([
    ['${A:-${B}}', { B: 'b' }, 'b'],
    ['${A:-${B}}', { A: 'a', B: 'b' }, 'a'],
    ['${A-${B:-c}}', {}, 'c'],
    ['${A-${B:-c}}', { A: '' }, ''],
    ['${A-${B:-c}}', { B: '' }, 'c'],
    ['x${A:-${B:-$C}-$$}y${A}z', { C: 'c' }, 'xc-$yz'],
    ['${A:-{1}}', {}, '{1}'],
    ['${A:+${B:-b}}', { A: 'a' }, 'b'],
    ['${A:+${B:-b}}', {}, ''],
    // A default that is not used may require a variable that is not set.
    ['${A:-${B:?is needed}}', { A: 'a' }, 'a'],
    ['$A:$1', { A: 'a' }, 'a:$1'],
  ])('%s with %j is %j', (text, env, expected) => {
    expect(image(text, env)).toBe(expected);
  });

  test('an error in a nested default names the variable; unclosed braces are rejected', () => {
    expect(() => image('${A:-${B:?is needed}}', {})).toThrow('the variable B must be set: is needed');
    expect(() => image('${A:?set $B}', { B: 'it' })).toThrow('the variable A must be set: set it');
    expect(() => image('${A:-${B}', {})).toThrow('"${B" is not a variable');
    expect(() => image('${1A}', {})).toThrow('"${1A}" is not a variable');
  });
});

describe('several files', () => {
  const BASE = `
name: first
services:
  kafka:
    image: apache/kafka:4.0.0
    command: [start]
    env_file: [base.env]
    environment: { KAFKA_NODE_ID: 1, KAFKA_NUM_PARTITIONS: 3, KAFKA_LOG_RETENTION_MS: 5 }
    ports: ["9092:9092", "9999:9999"]
    volumes: ["data:/var/lib/kafka/data", "./scripts:/scripts"]
    profiles: [one]
    network_mode: host
`;
  const merged = (...overlays: string[]): ComposeService => {
    const { services } = read([BASE, ...overlays], { KAFKA_FROM_SHELL: 'here' });
    const [kafka] = services;
    if (kafka === undefined) throw new Error('no service');
    return kafka;
  };

  test('maps are merged and the later value wins; a service may be in only one of the files', () => {
    const { project, services } = read([
      BASE,
      'name: second\nservices: { kafka: { image: other }, more: { image: x } }',
      'volumes: { v: {} }',
    ]);
    expect(project).toBe('second');
    expect(services.map(({ name, image }) => [name, image])).toEqual([
      ['kafka', 'other'],
      ['more', 'x'],
    ]);
  });

  test('variables of a service are merged by name, in a list as in a map', () => {
    const list = 'services: { kafka: { environment: [KAFKA_NUM_PARTITIONS=7, KAFKA_FROM_SHELL, KAFKA_NOT_THERE] } }';
    const map = 'services: { kafka: { environment: { KAFKA_LOG_RETENTION_MS: null } } }';
    expect(merged(list, map).environment).toEqual({
      KAFKA_NODE_ID: '1',
      KAFKA_NUM_PARTITIONS: '7',
      KAFKA_FROM_SHELL: 'here',
    });
  });

  test('lists are appended: each port once, volumes by their target; commands are replaced', () => {
    const { ports, mounts, profiles, command } = merged(`
services:
  kafka:
    command: [other]
    ports: ["9092:9092", { target: 9094, published: 9094 }]
    volumes: ["other:/var/lib/kafka/data:ro", "more:/more"]
    profiles: [two]
`);
    expect(ports.map(({ host }) => host)).toEqual([9092, 9999, 9094]);
    expect(
      mounts.map(({ source, target, isReadOnly }) => [withSlashes(source).split('/').at(-1), target, isReadOnly]),
    ).toEqual([
      ['other', '/var/lib/kafka/data', true],
      ['scripts', '/scripts', false],
      ['more', '/more', false],
    ]);
    expect(profiles).toEqual(['one', 'two']);
    expect(command).toEqual(['other']);
  });

  test('empty values change nothing; !reset removes a value, !override replaces it', () => {
    const { ports, environment, isOnHostNetwork } = merged(`
services:
  kafka:
    network_mode: !reset null
    ports: !override ["9093:9092"]
    environment:
      KAFKA_NUM_PARTITIONS: !reset 0
`);
    expect(ports).toEqual([{ host: 9093, container: 9092 }]);
    expect(environment).toEqual({ KAFKA_NODE_ID: '1', KAFKA_LOG_RETENTION_MS: '5' });
    expect(isOnHostNetwork).toBe(false);
    const sameDirectory = ({ mounts, ...rest }: ComposeService) => ({ ...rest, mounts: mounts.length });
    expect(sameDirectory(merged('services: { kafka: { image: , ports: } }', ''))).toEqual(sameDirectory(merged()));
  });

  test('env files and the project name come from the directory of the first file; later files win', () => {
    const directory = createTempDir();
    try {
      mkdirSync(join(directory, 'Shop'));
      mkdirSync(join(directory, 'other'));
      writeFileSync(join(directory, 'Shop', 'a.env'), 'A=1\nB=1\n');
      writeFileSync(join(directory, 'Shop', 'b.env'), 'B=2\n');
      writeFileSync(join(directory, 'Shop', '.env'), 'IMAGE=from-env\n');
      const paths = [join(directory, 'Shop', 'a.yml'), join(directory, 'other', 'b.yml')];
      writeFileSync(paths[0] ?? '', 'services: { kafka: { env_file: a.env } }');
      writeFileSync(paths[1] ?? '', 'services: { kafka: { env_file: [{ path: b.env }], image: $IMAGE } }');
      const { project, services } = readComposeFile(paths, nodeFileSystem, {});
      expect(project).toBe('shop');
      expect(services).toMatchObject([{ image: 'from-env', environment: { A: '1', B: '2' } }]);
    } finally {
      removeTempDir(directory);
    }
  });
});

describe('.env and env_file', () => {
  const FILE = `# a comment
PORT=9392 # the port on this machine
HASH=a#b
export EXPORTED = yes
SINGLE='${'$'}{PORT} # stays'
DOUBLE="${'$'}{PORT} \\"quoted\\"\\n# stays" # goes
LINES="one
two"
YAML: style
FROM_SHELL
WITH_DEFAULT=${'$'}{NOT_THERE:-1234567}
EMPTY= # nothing
not a variable
LAST=${'$'}{EXPORTED}`;
  const EXPECTED = {
    PORT: '9392',
    HASH: 'a#b',
    EXPORTED: 'yes',
    SINGLE: '${PORT} # stays',
    DOUBLE: '9392 "quoted"\n# stays',
    LINES: 'one\ntwo',
    YAML: 'style',
    FROM_SHELL: 'here',
    WITH_DEFAULT: '1234567',
    EMPTY: '# nothing',
    LAST: 'yes',
  };

  test('an env_file is read as Docker reads it: a comment ends a value, variables are replaced', () => {
    const { services } = read(
      ['services: { kafka: { env_file: own.env } }'],
      { FROM_SHELL: 'here' },
      { 'own.env': FILE },
    );
    expect(services[0]?.environment).toEqual(EXPECTED);
  });

  test.each([
    ['A=${', 'is not a variable'],
    ['A="${B:?}"', 'B must be set'],
  ])('%s in an env_file is an error only if ottla runs its service', (line, message) => {
    const warningsWith = (keys: string, rest = '') =>
      warningsOf(read([`services: { a: { env_file: a.env, ${keys} } }`], {}, { 'a.env': `${line}\n${rest}` }));
    expect(warningsWith('image: apache/kafka, profiles: [p]')).toEqual([]);
    expect(warningsWith('image: app')).toEqual([expect.stringContaining(message)]);
    expect(() => warningsWith('image: apache/kafka')).toThrow(message);
    expect(() => warningsWith('image: own', 'KAFKA_LISTENERS=PLAINTEXT://:9092')).toThrow(message);
    expect(() => read(['services: {}'], {}, { '.env': line })).toThrow(message);
  });

  test.each([
    ['missing.env', 'maybe-external'],
    ['required.env', 'maybe-external'],
    ['unclosed.env', 'maybe-external'],
    ['.', 'maybe-external'],
    ['{ path: missing.env, required: false }', 'container'],
  ])('with the env_file %s, the data location beside a bind mount is %s', (entry, location) => {
    const yaml = `services: { a: { image: apache/kafka, env_file: [${entry}], volumes: ["./a:/srv/logs"] } }`;
    const others = { 'required.env': 'KAFKA_LOG_DIRS=${DIRS:?}', 'unclosed.env': 'KAFKA_LOG_DIRS="/srv/logs' };
    const { services } = read([yaml], {}, others);
    expect(services.map((service) => dataLocationOf(service, nodeFileSystem))).toEqual([location]);
  });

  test('.env is read in the same way', () => {
    const { services } = read(['services: { kafka: { ports: ["${PORT}:9092"] } }'], {}, { '.env': FILE });
    expect(services[0]?.ports).toEqual([{ host: 9392, container: 9092 }]);
  });
});

describe('items that a later file repeats or replaces', () => {
  const kafka = (keys: string) => `services: { kafka: { image: apache/kafka, ${keys} } }\nvolumes: { one:, two: }`;

  test.each([
    ['{ type: volume, source: one, target: /d }', 'two'],
    ['one:/d', 'one'],
  ])('when a later file repeats the mount %s after another, the volume is %s', (mount, source) => {
    const { services } = read([kafka(`volumes: [${mount}]`), kafka(`volumes: [two:/d, ${mount}]`)]);
    expect(services[0]?.mounts).toMatchObject([{ source, target: '/d' }]);
  });

  test('the merged document keeps the short forms', () => {
    const { document } = read([kafka('volumes: [one:/a], secrets: [s]'), kafka('volumes: [two:/b:z]')]);
    expect(document).toMatchObject({ services: { kafka: { volumes: ['one:/a', 'two:/b:z'], secrets: ['s'] } } });
  });

  test('a mistake that a later file overrides is a warning, and one that stays is reported once', () => {
    const first = kafka('ports: ["a:1"]');
    expect(warningsOf(read([first, kafka('ports: !override [1]')]))).toEqual([
      expect.stringMatching(/compose-0\.yml: kafka: "a" is not a port$/),
    ]);
    expect(read([first, kafka('ports: [1]')]).problems).toMatchObject([{ isFatal: true }]);
    expect(read([kafka('hostname: null'), kafka('ports: [1]')]).problems).toHaveLength(1);
  });
});

describe('extends and include', () => {
  test('a service inherits from the service it extends, in the same file or another; paths belong to that file', () => {
    const { services } = read(
      [
        `
services:
  base: { image: apache/kafka, environment: { A: 1, B: 1 } }
  one: { extends: base, environment: [B=2] }
  two: { extends: { file: more/common.yml, service: kafka }, ports: ["9092:9092"] }
`,
      ],
      {},
      {
        'more/common.yml':
          'services: { kafka: { extends: { service: deep }, env_file: ./a.env }, deep: { image: deep } }',
        'more/a.env': 'C=3',
      },
    );
    expect(services.map(({ name, image, environment }) => [name, image, environment])).toEqual([
      ['base', 'apache/kafka', { A: '1', B: '1' }],
      ['one', 'apache/kafka', { A: '1', B: '2' }],
      ['two', 'deep', { C: '3' }],
    ]);
  });

  test('the last value of a chain wins, also when it is the first one again', () => {
    const link = (name: string, base: string, value: number) => `${name}: { ${base} environment: { A: ${value} } }`;
    const links = [link('a', '', 1), link('b', 'extends: a,', 2), link('c', 'extends: b,', 1)];
    const { services } = read([`services: { ${links.join(', ')} }`]);
    expect(services.map(({ environment }) => environment['A'])).toEqual(['1', '2', '1']);
  });

  test('an included file uses the .env of its own directory', () => {
    const { services } = read(
      ['include: [kafka/compose.yml, { path: [ui.yml] }]\nservices: { app: { image: app } }'],
      {},
      {
        'kafka/compose.yml': 'services: { kafka: { image: "apache/kafka:${TAG}" } }',
        'kafka/.env': 'TAG=4.0.0',
        'ui.yml': 'services: { ui: { image: ui } }',
      },
    );
    expect(services.map(({ image }) => image)).toEqual(['apache/kafka:4.0.0', 'ui', 'app']);
  });

  test('circular extends and includes, and missing services, are rejected', () => {
    expect(() => read(['services: { a: { extends: b }, b: { extends: a } }'])).toThrow('extends itself');
    expect(() => read(['include: compose-0.yml'])).toThrow('includes or extends itself');
    expect(() => read(['services: { a: { extends: b } }'])).toThrow('service a extends b, which does not exist');
  });
});

test('a file may use an anchor hundreds of times', () => {
  const services = Array.from({ length: 300 }, (_, i) => `  s${i}: { <<: *common, environment: { <<: *variables } }`);
  const yaml = `
x-variables: &variables { A: 1 }
x-common: &common { image: some, environment: *variables }
services:
${services.join('\n')}
`;
  expect(read([yaml]).services).toHaveLength(300);
});

test('the project name comes from -p, COMPOSE_PROJECT_NAME, name: or the directory, in this order', () => {
  const yaml = 'name: Of.File\nservices: {}';
  expect(read([yaml])).toMatchObject({ project: 'offile', isNamedByUser: false });
  expect(read([yaml], {}, { '.env': 'COMPOSE_PROJECT_NAME=of-env' })).toMatchObject({
    project: 'of-env',
    isNamedByUser: false,
  });
  expect(read([yaml], { COMPOSE_PROJECT_NAME: 'of-shell' })).toMatchObject({
    project: 'of-shell',
    isNamedByUser: true,
  });
});
