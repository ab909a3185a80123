// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the texts are variables of compose files.
/**
 * Goal: ottla reads a project as `docker compose config` does, and names what Docker rejects or warns of.
 * OTTLA_COMPOSE_SEEDS=FIRST,COUNT chooses other generated projects.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { command } from '../../../../src/cli/ottla/compose/command.ts';
import { createTempDir, isMissing, removeTempDir } from '../../../support/processes.ts';
import { seedsOf } from '../../../support/seeds.ts';
import { runCaptured } from '../../../support/tool-io.ts';
import { generatedProject } from './compose/generator.ts';
import { askDocker, judge, type Project, type Verdict } from './compose/oracle.ts';

const SEEDS = seedsOf(1, 100, 'OTTLA_COMPOSE_SEEDS');
/** ottla's own warnings about things that Docker passes over. */
const OWN_WARNING = /removes nothing, as in Docker/;

let root: string;
beforeEach(() => {
  root = createTempDir();
});
afterEach(() => removeTempDir(root));

async function expectSame(project: Project): Promise<{ docker: Verdict; ottla: Verdict }> {
  const { docker, ottla } = await judge(project, join(root, 'Shop'));
  const said = `Docker: ${[...new Set(docker.messages.match(/(?<=msg=|^(?!time=)).+/gm))].join('\n')}\nottla: ${ottla.messages}\n`;
  const warnings = ottla.messages.split('\n').filter((line) => line !== '' && !OWN_WARNING.test(line));
  if (docker.view === undefined) {
    const reasons = ottla.view === undefined ? warnings : warnings.filter((line) => !line.includes('is not set'));
    expect(reasons, said).not.toEqual([]);
    return { docker, ottla };
  }
  expect(ottla.view, said).toEqual(docker.view);
  const unset = (text: string, pattern: RegExp) => [...new Set(text.match(pattern))].sort();
  const ofOttla = unset(ottla.messages, /(?<=variable )\w+(?= is not set)/g);
  const ofDocker = unset(docker.messages, /\w+(?=\\" variable is not set)/g);
  // Docker reads .env a second time, with the values of the first, and may then warn of variables that change nothing.
  // An octal escape can be a part of a name there.
  const dotenv = `${project.files['.env']} ${project.files['more.env']}`.replaceAll('\\0101', 'A');
  const isOfSecondReading = (name: string): boolean => !ofOttla.includes(name) && dotenv.includes(name);
  expect(ofOttla, said).toEqual(ofDocker.filter((name) => !isOfSecondReading(name)));
  if (ofDocker.length === 0) expect(warnings.length > 0, said).toBe(docker.messages !== '');
  return { docker, ottla };
}

const KAFKA = 'services:\n  kafka:\n    image: apache/kafka\n';
const USES_A = `${KAFKA}    environment: { A: "\${A-none}" }\n`;
const one = (text: string | Buffer, others: Project['files'] = {}): Project => ({
  files: { 'compose.yaml': text, ...others },
});
const overridden = (base: string, overlay: string): Project =>
  one(KAFKA + base, { 'compose.override.yaml': `services:\n  kafka:\n${overlay}` });

/** A project that merges lists of one key, in one of the ways in which Docker merges services. */
const listsIn = (form: 'files' | 'extends' | 'extended file' | 'included file', key: string, lists: string[]) => {
  const top = 'volumes: { data: }\nsecrets: { a: { file: a.env }, b: { file: b.env } }\n';
  const service = (name: string, list = '', more = '') => `  ${name}: { image: a, ${key}: [${list}], ${more} }\n`;
  const [first, ...later] = lists;
  const links = later.map((list, i) => service(`s${i + 1}`, list, `extends: s${i}`));
  const text = {
    files: lists.map((list) => `services:\n${service('s0', list)}`).join('---\n'),
    extends: `services:\n${service('s0', first)}${links.join('')}`,
    'extended file': `services:\n${service('s0', later[0], 'extends: { file: base.yml, service: s0 }')}`,
    'included file': `include: [base.yml]\nservices:\n${service('s0', later[0])}`,
  }[form];
  return one(top + text, { 'base.yml': `services:\n${service('s0', first)}`, 'a.env': 'A=a', 'b.env': 'A=b' });
};

/** Two items of a list that compete for the same place, and another spelling of the first. */
const RIVALS = [
  ['volumes', '{ type: volume, source: data, target: /d }', './b:/d', 'data:/d'],
  ['volumes', '{ type: bind, source: ./a, target: /d }', './b:/d', '{ target: /d, source: ./a, type: bind }'],
  ['volumes', './a:/d', './b:/d', './a/:/d'],
  ['secrets', '{ source: a, target: /k }', '{ source: b, target: /k }', '{ target: /k, source: a }'],
  ['secrets', 'a', '{ source: b, target: /run/secrets/a }', '{ source: a }'],
  ['env_file', 'a.env', 'b.env', './a.env'],
] as const;

const REPEATED = RIVALS.flatMap(([key, item, rival, respelt]) =>
  [item, respelt].flatMap((again) =>
    (
      [
        ['files', [item, `${rival}, ${again}`]],
        ['files', [item, rival, again]],
        ['files', ['', `${item}, ${rival}, ${again}`]],
        ['extends', [item, rival, again]],
        ['extended file', [item, `${rival}, ${again}`]],
        ['included file', [item, `${rival}, ${again}`]],
      ] as const
    ).map(([form, lists]) => [key, form, [...lists]] as [string, typeof form, string[]]),
  ),
);

const ACCEPTED: Record<string, Project> = {
  'UTF-16': one(Buffer.from(`\ufeff${USES_A}`.replaceAll('\n', '\r\n'), 'utf16le')),
  'paths and quotes in .env': one(`${KAFKA}    env_file: .env\n`, {
    '.env': `\ufeffA="C:\\Users\\me\\certs"\nB='it\\'s'\nC=#abc\nD="pa\\ss"\nE=pa$word\nF="a" G=b`,
  }),
  'a name with an octal escape, in a branch that only the second reading of .env takes': one(USES_A, {
    '.env': 'A="a${A+$B\\0101}"',
  }),
  'a directory called .env': one(USES_A, { '.env/pyvenv.cfg': '' }),
  'the .env of the working directory, then that of the project': {
    ...one(`${USES_A}    hostname: $B\n`, { '.env': 'A=up\nB=up', 'sub/.env': 'A=here' }),
    cwd: 'sub',
  },
  'COMPOSE_FILE in --env-file': {
    files: { 'x/a.yml': USES_A, 'x/.env': 'A=x', 'my.env': 'COMPOSE_FILE=x/a.yml' },
    envFiles: ['my.env'],
  },
  'COMPOSE_FILE in .env': { files: { 'x/a.yml': USES_A, 'x/.env': 'A=x', '.env': 'COMPOSE_FILE=x/a.yml' } },
  COMPOSE_ENV_FILES: { ...one(USES_A, { '.env': 'A=1', a: 'A=2', b: 'A=3$A' }), env: { COMPOSE_ENV_FILES: 'a,b' } },
  COMPOSE_DISABLE_ENV_FILE: { ...one(USES_A, { '.env': 'A=1' }), env: { COMPOSE_DISABLE_ENV_FILE: 'true' } },
  'two default files': { files: { 'docker-compose.yaml': KAFKA, 'docker-compose.yml': USES_A } },
  'a switch of YAML 1.1': one(`${KAFKA}    volumes: [{ type: bind, source: a, target: /a, read_only: yes }]\n`),
  'tmpfs in an override file': overridden('    tmpfs: /a\n', '    tmpfs: ["/b:size=1m"]\n'),
  'the volumes of another container': one(`${KAFKA}    volumes_from: ["container:other"]\n`),
  'an obsolete version': one(`version: "3.8"\n${KAFKA}`),
  'quotes and brackets that close below their key': one(
    `${KAFKA}    command: "a\n    b\n"\n    entrypoint: [\n  'x]', # ]\n{}\n]\n`.replace('{}', '"y"'),
  ),
  'an anchor that is set twice': one(
    `x-a: &a 1\nx-b: &b { B: *a }\nx-c: &a 2\n${KAFKA}    environment: { <<: *b, C: *a }\n`,
  ),
  'a service that extends an included one': one('include: [a/b.yml]\nservices: { two: { extends: kafka } }', {
    'a/b.yml': `${KAFKA}    volumes: [./x:/x]\n`,
  }),
  'links and a shared network': one(
    `${KAFKA}  a: { image: a, links: ["kafka:k"] }\n  b: { image: b, network_mode: "service:a", scale: "0" }\n`,
  ),
  'a missing env_file of an inactive service': one(`${KAFKA}    env_file: no.env\n    profiles: [p]\n`),
  'invalid and required variables in the env_file of an inactive service': one(
    `${KAFKA}    env_file: a.env\n    profiles: [p]\n`,
    { 'a.env': 'A=${\nB="${UNSET:?}"\n' },
  ),
  'a line break in a variable in the env_file of an inactive service': one(
    `${KAFKA}    env_file: a.env\n    profiles: [p]\n`,
    { 'a.env': 'A="${B:-\n}"\n' },
  ),
  'empty values in an override file': overridden('    ports: [1]\n    command: a\n', '    ports:\n    command:\n'),
  'an invalid mount that extends replaces': one(
    `${KAFKA}    extends: { file: b.yml, service: b }\n    volumes: [./a:/a]\n`,
    {
      'b.yml': 'services: { b: { volumes: [{ type: bind, source: ./b, target: /a, sourc: b }] } }',
    },
  ),
  'a drive letter in a volume that is reset': overridden('    volumes: ["c:/a:/a:ro"]\n', '    volumes: !reset []\n'),
  'one target with and without a slash': one(`${KAFKA}    volumes: [./a:/c, ./b:/c/, ./c:/c]\n`),
  'a service that is reset': one(`${KAFKA}  b: { image: b }\n---\nservices: { b: !reset null }\n`),
};

const REJECTED: Record<string, Project> = Object.fromEntries(
  [
    ...['environment: [{ A: b }]', 'environment: { A: [1] }', 'environment: A=b', 'environment: ["A = b"]'],
    ...['environment:', 'environment: { 1: a }', 'ports: "1:1"', 'ports: [{ published: 1 }]', 'command: [sleep, 1]'],
    ...[
      'volumes: [{ source: ./a, target: /a }]',
      'volumes: ["./a:/a:ro:z"]',
      'volumes: ["./a:"]',
      'volumes: [{ type: bind, target: /a }]',
      'networks: [other]',
      'secrets: [s]',
      'configs: [c]',
      'depends_on: [kafka]',
    ],
    ...[
      'depends_on: { kafka: {} }',
      'env_file: [{ path: .env, format: ini }]',
      'env_file: .',
      'scale: -1',
      'extends: b',
    ],
    ...['network_mode: host\n    networks: [default]', 'x-me: &k { a: *k }', 'x: 1\n---\n', '<<: {}\n    <<: {}'],
  ].map((line) => [line, one(`${KAFKA}    ${line}\n`, { '.env': '' })]),
);

/** Mistakes in a part of a file that the merged project does not have. */
const REJECTED_BEFORE_MERGE: Record<string, Project> = {
  'an overridden port': overridden('    ports: ["a:1"]\n', '    ports: !override ["1:1"]\n'),
  'a port that is reset': overridden('    ports: ["x:1:1"]\n', '    ports: !reset []\n'),
  'an overridden volume': overridden('    volumes: [":/a"]\n', '    volumes: ["./a:/a"]\n'),
  'a bind mount without a source in an extended file': one(
    `${KAFKA}    extends: { file: b.yml, service: b }\n    volumes: [./a:/a]\n`,
    {
      'b.yml': 'services: { b: { volumes: [{ type: bind, target: /a }] } }',
    },
  ),
  'an overridden empty value': overridden('    hostname:\n', '    hostname: a\n'),
  'a key that only a later file adds': one(
    `${KAFKA}    depends_on: { b: {} }\n  b: { image: b }\n---\nservices: { kafka: { depends_on: [b] } }`,
  ),
  'a port of an included service': one('include: [b.yml]\nservices: { kafka: { ports: !reset [] } }', {
    'b.yml': `${KAFKA}    ports: [70000]\n`,
  }),
  'a port of another service in an extended file': one(
    'services: { a: { extends: { file: b.yml, service: kafka } } }',
    {
      'b.yml': `${KAFKA}  other: { ports: ["1-2:3-5"] }\n`,
    },
  ),
};

describe.skipIf(isMissing('docker-compose'))('docker compose config', () => {
  test.each(Object.entries(ACCEPTED))('accepts %s', async (_, project) => {
    const { docker } = await expectSame(project);
    expect(docker.view, docker.messages).toBeDefined();
  });

  test.each(Object.entries(REJECTED))('rejects %j', async (_, project) => {
    expect((await expectSame(project)).docker.view).toBeUndefined();
  });

  test.each(Object.entries(REJECTED_BEFORE_MERGE))('rejects %s, of which ottla warns', async (_, project) => {
    const { docker, ottla } = await expectSame(project);
    expect(docker.view).toBeUndefined();
    expect(ottla.view, ottla.messages).toBeDefined();
  });

  test.each(REPEATED)('merges repeated %s in %s: %j', async (key, form, lists) => {
    const { docker } = await expectSame(listsIn(form, key, lists));
    expect(docker.view, docker.messages).toBeDefined();
  });

  // docs/reference/differences.md names this difference.
  test('drops a repeated variable in extends, which wins in ottla', async () => {
    const extension = (name: string, base: string, value: number) =>
      `  ${name}: { extends: ${base}, environment: [A=${value}] }\n`;
    const text = `${KAFKA}    environment: [A=1]\n${extension('b', 'kafka', 2)}${extension('c', 'b', 1)}`;
    expect(await judge(one(text), root)).toMatchObject({
      docker: { view: { services: { c: { environment: { A: '2' } } } } },
      ottla: { view: { services: { c: { environment: { A: '1' } } } } },
    });
  });

  test('rejects a branch in .env that only its second reading takes', async () => {
    const { docker, ottla } = await expectSame(one(USES_A, { '.env': 'A=a${A+${!}}' }));
    expect(docker.messages).toContain('Invalid template');
    expect(ottla.view).toMatchObject({ services: { kafka: { environment: { A: 'a' } } } });
  });

  test.each(SEEDS)('agrees with ottla on a generated project, seed %d', async (seed) => {
    const project = generatedProject(seed);
    const { docker } = await expectSame(project);
    if (docker.view === undefined || seed % 4 !== 0) return;
    // The output of `ottla compose config` means the same to Docker as the files.
    const { named = [], envFiles = [], profiles = [], env } = project;
    const cwd = join(root, 'Shop');
    const options = [...envFiles.map((path) => `--env-file=${path}`), ...profiles.map((name) => `--profile=${name}`)];
    const argv = [...options, ...named.map((path) => `--file=${path}`), 'config'];
    writeFileSync(
      join(cwd, 'all.yml'),
      (await runCaptured(command, argv, { cwd, env: { ...process.env, ...env } })).stdout,
    );
    const again = await askDocker([...options, '-f', 'all.yml'], cwd, env);
    expect(again.view, again.messages).toEqual(docker.view);
  });
});
