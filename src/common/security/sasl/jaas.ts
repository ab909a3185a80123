/**
 * Parses JAAS configurations as Java does: the value of `sasl.jaas.config`, and files with sections. Errors give a
 * position and never quote a token, because a misplaced quote turns part of a password into a token.
 */

import { KafkaError } from '../../base/kafka-error.ts';
import { characterName } from '../../base/text/escape.ts';

/** One entry of a JAAS configuration: `a.b.PlainLoginModule required username="alice";`. */
export interface LoginModule {
  readonly className: string;
  readonly options: ReadonlyMap<string, string>;
}

/** The file that `java.security.auth.login.config` names. */
export interface JaasFile {
  readonly path: string;
  readonly sections: ReadonlyMap<string, readonly LoginModule[]>;
}

/**
 * An option of PlainLoginModule that `--user` sets, and that Apache Kafka ignores. With it, a user's PLAIN password is
 * valid only while it matches both of the user's SCRAM credentials.
 */
export const FOLLOWS_SCRAM_OPTION = 'ottla_follows_scram';

export const PLAIN_MODULE = 'org.apache.kafka.common.security.plain.PlainLoginModule';
export const SCRAM_MODULE = 'org.apache.kafka.common.security.scram.ScramLoginModule';
export const OAUTH_BEARER_MODULE = 'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule';

/** The tokens of Java's StreamTokenizer: a comment, a quoted string, a word, a number, or any other character. */
const TOKEN =
  /\/\*[\s\S]*?(?:\*\/|$)|\/[^\r\n]*|(["'])((?:\\[\s\S]|(?!\1)[^\\\r\n])*)\1?|([a-zA-Z_$*\u00a0-\uffff-][\w$*.\u00a0-\uffff-]*)|[\d.]+|\S/g;
/** Characters from web pages and word processors. Java makes them part of a name or a password. */
const TYPOGRAPHIC_CHARACTER = /[\p{Z}\p{Cf}\u2018-\u201f]/u;
const BARE_NAME = /^[a-zA-Z_][\w.-]*$/;
const CONTROL_FLAG = /^(?:required|requisite|sufficient|optional)$/i;
const ESCAPES: Readonly<Record<string, string>> = { a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' };

interface Token {
  /** The word, or the string without its quotes; undefined for numbers and punctuation. */
  readonly text: string | undefined;
  readonly source: string;
  readonly index: number;
}

class JaasReader {
  readonly #text: string;
  readonly #origin: string;
  readonly #tokens: Token[] = [];
  #at = 0;

  constructor(text: string, origin: string) {
    this.#text = text;
    this.#origin = origin;
    for (const { 0: source, 2: quoted, 3: word, index } of text.matchAll(TOKEN)) {
      if (source.startsWith('/')) continue;
      this.#tokens.push({ text: word ?? unescaped(quoted), source, index });
      const typographic = word === undefined ? undefined : TYPOGRAPHIC_CHARACTER.exec(word)?.[0];
      if (typographic === undefined) continue;
      this.#at = this.#tokens.length - 1;
      throw this.error(`JAAS config has ${characterName(typographic)} outside of quotes; type it again`);
    }
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#tokens.length;
  }

  /** Consumes the symbol if it comes next. */
  accept(symbol: string): boolean {
    const isNext = this.#tokens[this.#at]?.source === symbol;
    if (isNext) this.#at++;
    return isNext;
  }

  expect(symbol: string, problem: string): void {
    if (!this.accept(symbol)) throw this.error(problem);
  }

  readWord(problem: string, pattern?: RegExp): string {
    const text = this.#tokens[this.#at]?.text;
    if (text === undefined || pattern?.test(text) === false) throw this.error(problem);
    this.#at++;
    return text;
  }

  readModule(): LoginModule {
    const className = this.readWord('Login module not specified in JAAS config');
    this.readWord('Login module control flag not specified in JAAS config; write "required"', CONTROL_FLAG);
    const options = new Map<string, string>();
    while (!this.accept(';')) {
      const key = this.readWord('JAAS config entry not terminated by semi-colon');
      const problem = 'Value not specified for a key in JAAS config; write key="value", with the quotes';
      this.expect('=', problem);
      options.set(key, this.readWord(problem));
    }
    return { className, options };
  }

  error(problem: string): KafkaError {
    const lines = this.#text.slice(0, this.#tokens[this.#at]?.index).split('\n');
    const position = this.isAtEnd ? 'at the end' : `line ${lines.length}, column ${(lines.at(-1)?.length ?? 0) + 1}`;
    return new KafkaError('INVALID_CONFIG', `${problem} (${this.#origin}, ${position})`);
  }
}

function unescaped(quoted: string | undefined): string | undefined {
  return quoted?.replaceAll(/\\(?:([0-3][0-7]{0,2}|[4-7][0-7]?)|([\s\S]))/g, (_, octal?: string, symbol = '') =>
    octal === undefined ? (ESCAPES[symbol] ?? symbol) : String.fromCharCode(Number.parseInt(octal, 8)),
  );
}

/**
 * Reads the value of a `sasl.jaas.config`. Throws KafkaError INVALID_CONFIG.
 * @param origin the name of the config, for errors
 */
export function parseJaasConfig(text: string, origin = 'sasl.jaas.config'): LoginModule {
  const reader = new JaasReader(text, origin);
  const module = reader.readModule();
  if (!reader.isAtEnd) throw reader.error('JAAS config property continues after its login module, should be 1 module');
  return module;
}

/** The system properties that the `-D` options of a JVM set. */
export function systemPropertiesIn(javaOptions = ''): Map<string, string> {
  const definitions = [...javaOptions.matchAll(/(?<!\S)-D([^\s=]+)=(\S*)/g)];
  return new Map(definitions.map(([, name = '', value = '']) => [name, value]));
}

/**
 * Reads a JAAS file: `KafkaServer { module; module; };`. Throws KafkaError INVALID_CONFIG.
 * @param systemProperties the values for `${name}` in options
 */
export function parseJaasFile(
  text: string,
  path: string,
  systemProperties: ReadonlyMap<string, string> = new Map(),
): JaasFile {
  const reader = new JaasReader(text, path);
  const expand = (value: string): string =>
    value.replaceAll(/\$\{([^}]*)\}/g, (_, name: string) => {
      const found = systemProperties.get(name);
      if (found === undefined)
        throw reader.error('The login module before this place names an unknown system property');
      return found;
    });
  const sections = new Map<string, LoginModule[]>();
  while (!reader.isAtEnd) {
    const name = reader.readWord('The name of a section is missing in JAAS config');
    if (sections.has(name)) throw reader.error('Two sections have the same name in JAAS config');
    reader.expect('{', 'A section does not begin with { in JAAS config');
    const modules: LoginModule[] = [];
    while (!reader.accept('}')) {
      const { className, options } = reader.readModule();
      modules.push({ className, options: new Map([...options].map(([key, value]) => [key, expand(value)])) });
    }
    reader.expect(';', 'A section does not end with }; in JAAS config');
    if (modules.length > 0) sections.set(name, modules);
  }
  return { path, sections };
}

/** Writes a module as the value of `sasl.jaas.config`. */
export function jaasConfigText({ className, options }: LoginModule): string {
  const quote = (text: string): string =>
    `"${text.replaceAll(/["\\]/g, '\\$&').replaceAll('\n', '\\n').replaceAll('\r', '\\r')}"`;
  const texts = [...options].map(([key, value]) => ` ${BARE_NAME.test(key) ? key : quote(key)}=${quote(value)}`);
  return `${className} required${texts.join('')};`;
}

/** The module of a section with which a client authenticates. Kafka takes the first user name that any module has. */
export function clientModule(modules: readonly LoginModule[], mechanism: string): LoginModule | undefined {
  const matchesMechanism = ({ className, options }: LoginModule): boolean =>
    mechanism === 'OAUTHBEARER' ? className === OAUTH_BEARER_MODULE : options.has('username');
  return modules.find(matchesMechanism) ?? modules[0];
}

/** Kafka's text for a JAAS configuration without any of the sections. */
export function missingSectionText(sectionNames: readonly string[], file: JaasFile | undefined): string {
  const names = sectionNames.map((name) => `'${name}'`).join(' or ');
  return `Could not find a ${names} entry in the JAAS configuration. System property 'java.security.auth.login.config' is ${file?.path ?? 'not set'}`;
}
