import { dirname } from 'node:path';
import type { Logger } from '../../../base/logger.ts';
import { unsyncedFileSystem } from '../../../base/system/files/file-system.ts';
import { warnOfMissingNatives } from '../../../base/system/native-packages.ts';
import { safeLine } from '../../../base/text/escape.ts';
import { commandName } from '../../../cluster/processes/command-name.ts';
import { INTERNAL_LISTENER } from '../../../cluster/spec/server-properties.ts';
import { isBrokerProperty } from '../../../configs/config-tables.ts';
import { CONTAINER_HOSTS } from '../../../configs/container-listener.ts';
import { kindnessesOf } from '../../../configs/kindnesses.ts';
import { parseTopicSpec } from '../../../configs/topic-spec.ts';
import { unknownPropertyWarning } from '../../../configs/unknown-property.ts';
import type { NodeOptions } from '../../../node/start-node.ts';
import { userChangesIn } from '../../../security/setup/user-changes.ts';
import { faultRulesOf } from '../../shared/options/fault-option.ts';
import { usersOf } from '../../shared/options/security-options.ts';
import type { ToolIo } from '../../shared/tool.ts';
import { brokerProperties, DEFAULT_HOST, type ServeOptions } from './properties.ts';

/** Translates the command line of `ottla serve`. It may ask for passwords. */
export async function nodeOptions(options: ServeOptions, logger: Logger, io: ToolIo): Promise<NodeOptions> {
  const { users, tls, acls, controllersAt, clusterId, directoryId, initialControllers } = options;
  const topics = options.topic.map((text) => parseTopicSpec(text));
  const { properties, hasListeners, warnings } = brokerProperties(options, io);
  for (const warning of warnings) logger.warn(warning);
  for (const name of properties.keys()) {
    if (!isBrokerProperty(name)) logger.warn(unknownPropertyWarning(name));
  }
  warnOfMissingNatives(logger);
  // The file of a cluster's node is the launcher's, which gives the user's consent in options.
  const namesListeners = controllersAt === undefined && hasListeners;
  // These messages report the actions of clients (`--verbose`), each with its time.
  const timed = (message: string): void =>
    io.stderr.write(`ottla: ${new Date(io.clock.nowMs()).toTimeString().slice(0, 8)} ${safeLine(message)}\n`);
  return {
    properties,
    folder: options.ephemeral === true ? { isEphemeral: true } : undefined,
    isForTests: options.ephemeral === true,
    allowsControl: options.allowControl === true,
    faults: { rules: await faultRulesOf(options.fault) },
    clusterDirectory: options.clusterDir,
    containers: options.containers === true ? { port: options.containersPort } : undefined,
    clusterId,
    directoryId,
    initialControllers,
    topics,
    security: {
      choice: { users: await usersOf(options, io), tls: tls === true, acls: acls === true },
      waiver: {
        noUsers: users === false,
        noTls: tls === false,
        noAcls: acls === false,
        namesListeners,
        front: 'command',
      },
      otherHosts: otherHostsOf(options),
      ownListener: INTERNAL_LISTENER,
    },
    userChanges: userChangesIn(io.env),
    javaOptions: io.env['KAFKA_OPTS'],
    http: options.page === false ? undefined : httpOptions(options, io),
    environment: {
      logger: { ...logger, info: timed, debug: timed },
      logLevel: options.verbose === true ? 'DEBUG' : 'WARN',
      kindnesses: kindnessesOf(options.likeKafka),
      clock: io.clock,
      random: io.random,
      ...(options.unsynced === true && { fileSystem: unsyncedFileSystem }),
      controllerAddresses: controllersAt ?? [],
    },
  };
}

function otherHostsOf({ allowedHost, containers }: ServeOptions): readonly string[] {
  return containers === true ? [...allowedHost, ...CONTAINER_HOSTS] : allowedHost;
}

function httpOptions(options: ServeOptions, io: ToolIo): NodeOptions['http'] {
  const { host = DEFAULT_HOST, schemaRegistry, openSchemaRegistry = [], clusterDir, faults } = options;
  return {
    isForEverybody: options.page === true,
    allowedHosts: otherHostsOf(options),
    command: () => commandName(io.env, io.cwd),
    // A launcher of 0.1.0 or 0.2.0 that still runs after an upgrade passes only --faults CLUSTER/node-N/faults.json.
    clusterDirectory: clusterDir ?? (faults && dirname(dirname(faults))),
    registryPorts: [
      ...schemaRegistry.map((port) => ({ host, port, isOpen: false })),
      ...openSchemaRegistry.map((port) => ({ host, port, isOpen: true })),
    ],
  };
}
