/** The directories in which a broker would store its data in its container. */
import { posix } from 'node:path';
import { attempt } from '../../../common/base/errors.ts';
import { listOf } from '../../../common/configs/properties.ts';
import { imageName } from '../project/images.ts';
import type { Container } from './container.ts';
import { usesPlainKafkaPrefix } from './image-variables.ts';

export interface LogDirectories {
  /** Absolute container paths. A default that depends on the image's version has several. */
  readonly paths: readonly string[];
  /** False when the broker may also use another directory. */
  readonly isComplete: boolean;
}

/** Kafka's own default, and those of the properties files that it ships. */
const KAFKA_DEFAULTS = ['kafka-logs', 'kraft-combined-logs', 'kraft-broker-logs', 'kraft-controller-logs'].map(
  (name) => `/tmp/${name}`,
);
/** A file that mounts one of these means it for the data, also after it has changed its image. */
const USUAL_DIRECTORIES = ['/var/lib/kafka/data', '/bitnami/kafka/data'];

/** The `log.dirs` of each image, besides the usual ones. With `yieldsToLogDir`, the image sets none beside a `log.dir`. */
const IMAGE_DEFAULTS: readonly { image: RegExp; paths: readonly string[]; yieldsToLogDir?: true }[] = [
  { image: /(?:^|\/)(?:apache\/kafka(?:-native)?|ottla)$/, paths: KAFKA_DEFAULTS, yieldsToLogDir: true },
  { image: /(?:^|\/)cp-(?:kafka|server|enterprise-kafka)$/, paths: [] },
  { image: /(?:^|\/)(?:confluent-local|spotify\/kafka)$/, paths: KAFKA_DEFAULTS },
  { image: /(?:^|\/)bitnami\w*\/kafka$/, paths: ['/opt/bitnami/kafka/data'] },
  // These two use a subdirectory, whose name has the host name or the node id.
  { image: /(?:^|\/)wurstmeister\/kafka$/, paths: ['/kafka'] },
  { image: /(?:^|\/)debezium\/kafka$/, paths: ['/kafka/data'] },
  { image: /(?:^|\/)(?:fast-data-dev|kafka-lenses-dev)$/, paths: ['/data/kafka'] },
];

const LOG_DIR_OVERRIDE = /--override[\s=]+["']?(?:metadata\.)?log\.dirs?=(\S*)/g;
/** `LOG_DIR` alone is the directory of the server's log files. */
const LOG_DIR_MENTION = /log\\?\.dir|KAFKA_\w*LOGS?_DIR/;

/** True when the command, or a mounted script that it names, may set the directories in a way that ottla does not read. */
function isSetByScript({ service, files }: Container): boolean {
  const command = service.command.join(' ');
  const scripts = (command.match(/\/[^\s"';&|]+/g) ?? [])
    .filter((path) => !/\.(?:properties|conf|cfg)$/.test(path))
    .map((path) => attempt(() => files.script(path)) ?? '');
  const isResolved = (value: string): boolean => !/[$`]/.test(value.replaceAll(/\$(\w+)|\$\{(\w+)\}/g, resolve));
  const resolve = (text: string, plain?: string, braced?: string): string =>
    service.environment[plain ?? braced ?? ''] ?? text;
  const unread = command.replaceAll(LOG_DIR_OVERRIDE, (text, value: string) => (isResolved(value) ? '' : text));
  return [unread, ...scripts].some((text) => LOG_DIR_MENTION.test(text));
}

/** The directories of a broker without `log.dirs`; undefined for an unknown image. */
function defaultsOf({ service, properties, hasMountedProperties }: Container): readonly string[] | undefined {
  const defaults = IMAGE_DEFAULTS.find(({ image }) => image.test(imageName(service.image)));
  if (defaults === undefined) return undefined;
  if (defaults.yieldsToLogDir && properties.get('log.dir')) return [];
  // Another properties file replaces the one with the image's default.
  const mayReplaceFile = hasMountedProperties || service.command.length > 0;
  return [...USUAL_DIRECTORIES, ...defaults.paths, ...(mayReplaceFile ? KAFKA_DEFAULTS : [])];
}

/** The effective `log.dirs` and `metadata.log.dir`. As in Kafka, `log.dir` counts only without `log.dirs`. */
export function logDirectoriesOf(container: Container): LogDirectories {
  const { service, properties, origins } = container;
  const valuesOf = (name: string): string[] => listOf(properties.get(name));
  const isIgnoredByImage = usesPlainKafkaPrefix(service) && origins.get('log.dirs')?.includes('KAFKA_CFG_');
  const needsDefault = valuesOf('log.dirs').length === 0 || isIgnoredByImage;
  const defaults = needsDefault ? defaultsOf(container) : [];
  const all = [
    ...valuesOf('log.dirs'),
    ...(needsDefault ? valuesOf('log.dir') : []),
    ...(defaults ?? []),
    ...valuesOf('metadata.log.dir'),
  ];
  // A relative path depends on the image's working directory, and a placeholder on its start script.
  const paths = all.filter((path) => /^\/[^$`{"']*$/.test(path));
  return {
    paths: paths.map((path) => posix.resolve(path)),
    isComplete: defaults !== undefined && paths.length === all.length && !isSetByScript(container),
  };
}
