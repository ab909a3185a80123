// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the texts are variables of compose files.
/** Makes a compose project from a seed. About a third of the projects have a mistake. */
import { type Random, seededRandom } from '../../../../../src/common/base/random.ts';
import type { Project } from './oracle.ts';

const words = (text: string): string[] => text.split(' ');
const VARIABLES = words('VA VB VC VD constructor COMPOSE_PROJECT_NAME');
const SETTINGS = words('KAFKA_A KAFKA_B KAFKA_C VA VB a.b-c __proto__');
const SCALARS = words(
  '1 -1 +5 0123 089 0o17 0x1F 0b11 1_000 1.10 1.0 1e3 1e8 1e21 0.00001 123456.7 1234567.8 .5 5. -0 9007199254740993 ' +
    '9223372036854775807 18446744073709551616 -9223372036854775808 true False yes on null ~ 22:22 2001-12-14 2001-02-30 ' +
    '2001-12-14T21:59:43.10Z 1.2.3 _1 1e400 größe',
).concat('!!str 010', '!!int "12"', '', '|\n{indent}one \\\n{indent}two', '>-\n{indent}one\n{indent}two');
const PIECES = [...words('a b1 - : = / { } {} $$ $ $1 ä \\ \\\\ \\n \\t \\$ \\0101 \\U # #x'), ' ', ' #c', '\t'];
const PORTS = words(
  '9092 "9092:9092" 9093:9092 "127.0.0.1:9094:9094" "[::1]:9095:9095/tcp" "9096:9096/udp" "9100-9102:9200-9202" ' +
    '"9110-9112:9092" "9300-9301" "127.0.0.1::9097" "${PORT:-9098}:9092" 010',
).concat('{ target: 9092, published: 9099 }', '{ target: "${PORT:-1}", published: "9120-9121", protocol: tcp }');
const MOUNTS = words('./a:/a ./b/:/a:ro ../c:/c/ ~/d:/d data:/var/data "data:/a:ro,z" /anonymous /etc/x:/x').concat(
  '{ type: bind, source: ./e, target: /c, read_only: "${RO:-true}" }',
  '{ type: volume, source: data, target: /d }',
);
const KEY_MISTAKES = [
  ...['enviroment: { KAFKA_A: 1 }', 'port: ["1:1"]', 'Restart: always', 'tty: [1]', 'hostname: 12', 'expose: 1'],
  ...[
    'healthcheck: { tset: x }',
    'deploy: { replica: 2 }',
    'labels: [{ a: b }]',
    'links: [nobody]',
    'user: a\n    user: b',
  ],
  ...['logging: { options: [] }', 'cgroup: other', 'volumes_from: [nobody]', 'working_dir: "${"', 'dns: *nothing'],
];
const LINE_MISTAKES = ['VA 1', 'VB="open', "KAFKA_A='open", '// note', 'VC="a"b"', '$VD=1', 'VA=${', 'set VB=1'];

class Generator {
  readonly #random: Random;
  readonly #files: Record<string, string> = {};
  readonly #entries = new Set<string>();
  #documentCount = 0;
  #mistakesLeft: number;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
    this.#mistakesLeft = this.#chance(0.35) ? 1 : 0;
  }

  #chance(share: number): boolean {
    return this.#random.float() < share;
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#random.int(items.length)] as T;
  }

  #some<T>(most: number, make: () => T): T[] {
    return Array.from({ length: 1 + this.#random.int(most) }, make);
  }

  #subset(items: readonly string[], most: number): string[] {
    return [...new Set(this.#some(most, () => this.#pick(items)))];
  }

  #isMistake(): boolean {
    return this.#chance(0.03) && this.#mistakesLeft-- > 0;
  }

  #template(depth = 0): string {
    return this.#some(4, () => {
      const name = this.#pick(VARIABLES);
      if (this.#chance(0.6) || depth > 2) return this.#pick(PIECES).replace(/^\$$/, '$ ');
      if (this.#chance(0.4)) return this.#pick([`$${name}`, `\${${name}}`]);
      return `\${${name}${this.#isMistake() ? ':?' : this.#pick(words(':- - :+ +'))}${this.#template(depth + 1)}}`;
    }).join('');
  }

  #envFile(names: readonly string[], isRaw = false): string {
    const lines = this.#some(5, () => {
      if (this.#isMistake()) return this.#pick(LINE_MISTAKES);
      const [name, value] = [this.#pick(names), this.#template()];
      if (isRaw) return this.#pick([`${name}=${value}`, ` ${name}="${value}"`, name, '# comment', '']);
      const written = this.#pick([value, value, `"${value} "`, `'${value} '`, `"a\\"\n${value} " # c`, "'it\\'s'", '']);
      const start = `${this.#pick(['', '', 'export ', '  '])}${name}${this.#pick(['=', '=', ' = ', ': '])}`;
      return this.#pick([start + written, start + written, start + written, name, '# a="', '']);
    });
    const end = this.#pick(['\n', '\n', '\r\n']);
    return `${!isRaw && this.#chance(0.1) ? '\ufeff' : ''}${lines.join(end)}${end}`;
  }

  /** With `extends`, Docker drops an entry that repeats an earlier one. That difference has a test of its own. */
  #isNew(entry: string): boolean {
    return this.#entries.size < this.#entries.add(entry.replace(/=(?:null|~|)$/, '')).size;
  }

  /** Different templates may have the same value, so all but the first of a variable get a number. */
  #templateFor(name: string): string {
    const template = this.#template();
    let count = 0;
    while (!this.#isNew(`${name} ${count}`)) count++;
    return count === 0 ? template : `t${count}_${template}`;
  }

  #environment(indent: string): string {
    const names = this.#subset(SETTINGS, 4);
    if (this.#chance(0.35)) {
      const items = names.map((name) =>
        JSON.stringify(this.#chance(0.2) && this.#isNew(name) ? name : `${name}=${this.#templateFor(name)}`),
      );
      return items.map((item) => `\n${indent}- ${item}`).join('');
    }
    const lines = names.map((name) => {
      const scalar = this.#chance(0.5) ? this.#pick(SCALARS) : undefined;
      const value =
        scalar !== undefined && this.#isNew(`${name}=${scalar}`) ? scalar : JSON.stringify(this.#templateFor(name));
      return `${name}: ${this.#chance(0.08) ? '!reset null' : value.replaceAll('{indent}', `${indent}  `)}`;
    });
    if (indent.length > 2 && this.#chance(0.3))
      lines.push(`<<: ${this.#pick(['*one', '[*one, *two]', '[*two, *one]'])}`);
    return lines.map((line) => `\n${indent}${line}`).join('');
  }

  #envFileEntry(directory: string): string {
    const name = `${this.#random.int(1000)}.env`;
    if (this.#isMistake()) return `missing-${name}`;
    if (this.#chance(0.15))
      return `{ path: missing-${name}, required: ${this.#pick(['false', '"${NEEDED:-false}"'])} }`;
    const isRaw = this.#chance(0.25);
    this.#files[directory + name] = this.#envFile(SETTINGS, isRaw);
    return isRaw ? `{ path: ${name}, format: raw }` : this.#pick([name, `./${name}`, `{ path: ${name} }`]);
  }

  #service(name: string, before: readonly string[], directory: string, isBase: boolean): string {
    const list = (items: readonly string[]): string => `[${items.join(this.#pick([', ', ', ', ',\n    ']))}]`;
    const [other] = this.#subset(before, 1);
    const keys: Record<string, () => string | undefined> = {
      environment: () => this.#environment('      '),
      env_file: () => list(this.#some(2, () => this.#envFileEntry(directory))),
      ports: () =>
        list(this.#isMistake() ? [this.#pick(words('"70000:1" "a:1" "1-2:3-5" "x:1:1"'))] : this.#subset(PORTS, 3)),
      volumes: () => list(this.#isMistake() ? ['undefined:/u'] : this.#subset(MOUNTS, 3)),
      command: () => this.#pick(['start "a b"', '[a, "${VA:-b} c"]', '"a\n    b"', 'null', '[]']),
      entrypoint: () => this.#pick(["sh -c 'a $$b'", '[sh]', '""']),
      profiles: () => (name === 'late' ? list(this.#subset(['p', 'q'], 2)) : undefined),
      depends_on: () => other && this.#pick([`[${other}]`, `{ ${other}: { condition: service_healthy } }`]),
      networks: () => this.#pick(['[default]', '{ default: { aliases: [one, two] } }', '{ inner: { aliases: [x] } }']),
      hostname: () => this.#pick(['h1', '"${VB:+h2}h"']),
      secrets: () => list(this.#subset(['key', '{ source: key, target: other }', '{ source: key, target: /k }'], 2)),
      configs: () => list(this.#subset(['text', '{ source: text, target: /etc/t }'], 2)),
    };
    const lines = Object.entries(keys).flatMap(([key, make]) => {
      const value = this.#chance(key === 'environment' ? 0.8 : 0.3) ? make() : undefined;
      // Docker takes `!reset null` within `!override` for the text "null".
      const tag = value?.includes('null') ? '' : this.#pick(['', '', '', '', '', '', '!override ', '!reset ']);
      return value === undefined ? [] : [`${key}: ${tag}${value}`];
    });
    if (isBase || this.#chance(0.2)) lines.push(`image: ${this.#pick(['apache/kafka', '"app:${VC:+x}1"'])}`);
    if (this.#chance(0.3)) lines.push(...this.#extension(before, directory));
    if (this.#isMistake()) lines.push(this.#pick(KEY_MISTAKES));
    return `  ${name}:\n${[...lines, 'restart: "no"'].map((line) => `    ${line}\n`).join('')}`;
  }

  #extension(before: readonly string[], directory: string): string[] {
    if (before.length > 0 && this.#chance(0.6)) return [`extends: ${this.#pick(before)}`];
    if (directory.length > 8) return [];
    const inner = `${directory}s${this.#random.int(1000)}/`;
    this.#files[`${inner}base.yml`] = this.#document(['base'], inner, true);
    return [`extends: { file: ${inner.slice(directory.length)}base.yml, service: base }`];
  }

  #document(names: readonly string[], directory: string, isBase: boolean): string {
    const id = ++this.#documentCount;
    const anchors = ['one', 'two'].map((name) => `x-${name}: &${name}\n  ${this.#pick(SETTINGS)}: ${name}${id}\n`);
    const services = names.map((name, i) => this.#service(name, names.slice(0, i), directory, isBase));
    return `${anchors.join('')}services:\n${services.join('')}`;
  }

  project(): Project {
    const files = this.#files;
    const names = ['kafka', 'second', 'late'].slice(0, 1 + this.#random.int(3));
    let main = `${this.#document(names, '', true)}volumes: { data: }\nnetworks: { inner: }\n`;
    main += `secrets: { key: { file: ./key.txt } }\nconfigs: { text: { content: ${JSON.stringify(`t${this.#template()}`)} } }\n`;
    if (this.#chance(0.3)) main += `name: ${this.#pick(['shop', 'My.Shop', '"s${VA:+x}"'])}\n`;
    if (this.#chance(0.3)) {
      files['inc/compose.yml'] =
        `name: inner\n${this.#document([this.#pick(['extra', 'extra', 'kafka'])], 'inc/', true)}`;
      files['inc/.env'] = this.#envFile(VARIABLES.slice(0, 4));
      main += `include: [${this.#pick(['inc/compose.yml', '{ path: [inc/compose.yml], env_file: more.env }'])}]\n`;
    }
    const overlay = () =>
      this.#document(
        this.#subset(names, 2).sort((a, b) => names.indexOf(a) - names.indexOf(b)),
        '',
        false,
      );
    files['compose.yaml'] = this.#chance(0.15) ? `${main}---\n${overlay()}` : main;
    if (this.#chance(0.5)) files['compose.override.yaml'] = overlay();
    files['other/third.yml'] = overlay();
    files['key.txt'] = 'secret';
    files['.env'] = this.#envFile(VARIABLES.slice(0, 4));
    files['more.env'] = this.#envFile(VARIABLES.slice(0, 4));
    const shell = [
      ['VA', 'shell'],
      ['VB', ''],
      ['PORT', '19092'],
      ['COMPOSE_PROFILES', 'x, q'],
      ['KAFKA_B', 'a$b'],
    ];
    return {
      files,
      env: Object.fromEntries(shell.filter(() => this.#chance(0.3))),
      named: this.#chance(0.3) ? ['compose.yaml', 'other/third.yml'] : [],
      envFiles: this.#chance(0.25) ? this.#subset(['more.env', '.env'], 2) : [],
      profiles: this.#chance(0.3) ? [this.#pick(['p', 'q', '*'])] : [],
    };
  }
}

export function generatedProject(seed: number): Project {
  return new Generator(seed).project();
}
