import { parseProperties } from '../../../configs/properties.ts';
import { pathHere } from '../document/mounts.ts';
import type { ComposeService } from '../file.ts';
import { propertiesOf } from './images.ts';

/** Reads a file of this machine; undefined when it does not exist. */
export type ReadFile = (path: string) => string | undefined;

/** A part of a file's security that ottla cannot provide. The message is the reason. */
export class CannotHonour extends Error {}

/** The places from which the images take a mounted server.properties. */
const PROPERTIES_FILES = [
  '/mnt/shared/config/server.properties',
  '/bitnami/kafka/config/server.properties',
  '/opt/bitnami/kafka/config/server.properties',
  '/opt/kafka/config/server.properties',
  '/etc/kafka/server.properties',
];

/** The settings and the mounted files that a broker would see in its container. */
export class Container {
  readonly service: ComposeService;
  readonly properties: ReadonlyMap<string, string>;
  readonly #readFile: ReadFile;

  constructor(service: ComposeService, readFile: ReadFile) {
    this.service = service;
    this.#readFile = readFile;
    const [, named] = /kafka-server-start\S*\s+(\/\S+\.properties)/.exec(service.command.join(' ')) ?? [];
    const mounted = parseProperties(this.read(...(named === undefined ? PROPERTIES_FILES : [named])) ?? '');
    // A file that protects the broker must count, or the broker would be open.
    const protects = [...mounted].some(([name, value]) =>
      name === 'authorizer.class.name'
        ? value !== ''
        : /^(?:advertised\.)?listener/.test(name) && /SSL|SASL/.test(value),
    );
    this.properties = new Map([...(protects ? mounted : []), ...propertiesOf(service)]);
  }

  /** True for bitnami's image and its copies, which have variables and defaults of their own. */
  get isBitnami(): boolean {
    const { image, environment } = this.service;
    return image.includes('bitnami') || Object.keys(environment).some((name) => name.startsWith('KAFKA_CFG_'));
  }

  /** The value of a variable; undefined when it is empty. */
  variable(name: string): string | undefined {
    return this.service.environment[name] || undefined;
  }

  /** The text of the first of these files that is mounted. */
  read(...paths: readonly string[]): string | undefined {
    const path = this.#find(paths);
    return path === undefined ? undefined : this.#readFile(path);
  }

  /** The path on this machine of the first of these files that is mounted. Throws CannotHonour when there is none. */
  locate(what: string, ...paths: readonly string[]): string {
    const found = this.#find(paths);
    if (found !== undefined) return found;
    const expected = paths.map((path) => pathHere(this.service, path)).find((path) => path !== undefined);
    throw new CannotHonour(
      expected === undefined
        ? `its ${what} ${paths[0]} is not mounted from a folder of this machine`
        : `its ${what} ${expected} does not exist; if a script or a container makes it, run that first`,
    );
  }

  /** The text of the first of these files that is mounted. Throws CannotHonour when there is none. */
  require(what: string, ...paths: readonly string[]): string {
    return this.#readFile(this.locate(what, ...paths)) ?? '';
  }

  #find(paths: readonly string[]): string | undefined {
    return paths
      .map((path) => pathHere(this.service, path))
      .find((path) => path !== undefined && this.#readFile(path) !== undefined);
  }

  /** The properties of one listener, without their prefix. In a variable, `SASL_SSL` is often written for `SASL__SSL`. */
  ofListener(listenerName: string): Map<string, string> {
    const exact = `listener.name.${listenerName.toLowerCase()}.`;
    const own = [exact.replaceAll(/[_-]/g, '.'), exact].flatMap((prefix) =>
      [...this.properties].flatMap(([name, value]) =>
        name.startsWith(prefix) ? [[name.slice(prefix.length), value] as const] : [],
      ),
    );
    return new Map(own);
  }
}
