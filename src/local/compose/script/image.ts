/** What a script can rely on in Kafka's images. */
import type { FileEntry } from '../container/container-files.ts';
import type { Variables } from './call.ts';
import type { ScriptHost } from './host.ts';

/** The variables that some images set, each with a value of its own. */
export const IMAGE_VARIABLE =
  /^(?:(?:KAFKA|SCALA|JAVA|APP|STRIMZI|DEBEZIUM|PYTHON)_VERSION|JAVA_HOME|USER|SHELL|TERM|LANG|LANGUAGE|LC_ALL|COMPONENT|C?UB_CLASSPATH|OS_(?:ARCH|FLAVOUR|NAME)|BITNAMI_APP_NAME|CONFLUENT_\w*(?:VERSION|LABEL)|KAFKA_(?:BASE|CONF|DATA|VOLUME|SECRETS)_DIR)$/;

/** The gap of a script that lists its environment. */
export const IMAGE_VARIABLES = "the image's variables";

/** The scripts that prepare or start the broker. */
export const STARTS_BROKER =
  /\/etc\/(?:kafka|confluent)\/docker\/|(?:^|\/)(?:start-kafka|kafka\/(?:run|setup|entrypoint)|docker-entrypoint)\.sh$|^\/(?:run|entrypoint)\.sh$/;

/** The files of the images that a script sources for their functions and shell options. */
export const FUNCTION_LIBRARY = /^\/etc\/\w+\/docker\/bash-config$|^\/opt\/bitnami\/scripts\/lib\w+\.sh$/;

/** The file of a program that ottla runs itself. */
export const PROGRAM_FILE: FileEntry = { kind: 'file' };

/** The tools for which scripts search. The others run under any path too, but have no file. */
const TOOLS =
  `topics configs acls console-producer console-consumer consumer-groups broker-api-versions get-offsets run-class
  cluster storage metadata-quorum reassign-partitions delete-records`
    .split(/\s+/)
    .flatMap((name) => [`kafka-${name}`, `kafka-${name}.sh`]);

const homeOf = (image: string): string => (/confluent|cp-|apache/.test(image) ? '/home/appuser' : '/');

export function startDirectoryOf({ image, workingDirectory }: ScriptHost['service']): string {
  return workingDirectory ?? (image.includes('apache') ? '/' : homeOf(image));
}

/** Creates the files of the image, and returns the first directory and the variables of a command. */
export function setUpImage(
  { service, files, gaps, env }: ScriptHost,
  programs: readonly string[],
): { cwd: string; env: Variables } {
  const kafkaHome = service.image.includes('bitnami') ? '/opt/bitnami/kafka' : '/opt/kafka';
  const home = homeOf(service.image);
  const cwd = startDirectoryOf(service);
  for (const path of [cwd, home, '/tmp', '/etc/kafka', '/dev/fd']) files.provide(path, { kind: 'directory' });
  files.provide('/dev/null', { kind: 'file' });
  files.provide('/bin', { kind: 'link', content: Buffer.from('/usr/bin') });
  for (const name of [...programs, ...TOOLS]) files.provide(`/usr/bin/${name}`, PROGRAM_FILE);
  for (const name of TOOLS) files.provide(`${kafkaHome}/bin/${name}`, PROGRAM_FILE);
  const HOSTNAME = service.hostName ?? gaps.placeholder('$HOSTNAME');
  const PATH = `${env['PATH'] ?? '/usr/local/bin'}:/usr/bin:/bin`;
  return { cwd, env: { HOME: home, KAFKA_HOME: kafkaHome, HOSTNAME, ...env, PATH } };
}
