import { KafkaClient } from '../../../client/index.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Properties } from '../../../common/configs/properties.ts';
import { clientEnvironment } from '../../connection/client-logger.ts';
import type { CommandContext } from '../../framework/context.ts';
import { executionException, JavaException, javaMessageOf, javaTrace, rootCauseMessage } from '../../java/errors.ts';
import { logText } from '../../java/log-line.ts';
import { clientSettings } from '../../targeting/command-config.ts';
import { errorWithStackTrace, javaFailure, oneLine } from '../output/failures.ts';
import type { ParsedArguments } from '../parsers/argparse/parser.ts';

/** The address and the settings of an admin client. */
export interface AdminAddress {
  readonly bootstrapServer?: string | undefined;
  readonly bootstrapController?: string | undefined;
  readonly defaultClientId?: string;
  /** Settings that take precedence over those of the target. */
  readonly properties?: Properties | undefined;
}

/** The arguments of an action of a tool with a jopt-simple command line. */
export interface AdminActionContext<Line> {
  readonly admin: KafkaClient;
  readonly line: Line;
  readonly io: CommandContext;
}

/** The same for a subcommand of a tool with an argparse4j command line. */
export interface SubcommandContext extends Omit<AdminActionContext<never>, 'line'> {
  readonly parsed: ParsedArguments;
}

/** Reads `--bootstrap-server` and `--bootstrap-controller`. A tool need not have both. */
export function addressOf(line: { valueOf(name: string): string | undefined }): AdminAddress {
  return {
    bootstrapServer: line.valueOf('bootstrap-server'),
    bootstrapController: line.valueOf('bootstrap-controller'),
  };
}

/**
 * Creates an admin client. Throws Node's system error for a missing file, and `KafkaException: Failed to create new
 * KafkaAdminClient` when a setting is wrong.
 */
async function openAdmin(io: CommandContext, address: AdminAddress): Promise<KafkaClient> {
  const properties = clientSettings(io);
  if (address.defaultClientId && !properties.has('client.id')) properties.set('client.id', address.defaultClientId);
  for (const [name, value] of address.properties ?? []) properties.set(name, value);
  if (address.bootstrapServer !== undefined) {
    properties.set('bootstrap.servers', address.bootstrapServer);
    properties.delete('bootstrap.controllers');
  } else if (address.bootstrapController !== undefined) {
    properties.set('bootstrap.controllers', address.bootstrapController);
    properties.delete('bootstrap.servers');
  }
  return openAdminWith(io, properties);
}

/** Like {@link openAdmin}, but uses exactly the given properties. */
export async function openAdminWith(io: CommandContext, properties: Properties): Promise<KafkaClient> {
  try {
    return await KafkaClient.create('admin', properties, clientEnvironment(io));
  } catch (error) {
    throw new JavaException('org.apache.kafka.common.KafkaException', 'Failed to create new KafkaAdminClient', {
      cause: error,
    });
  }
}

/** Runs `use` with an admin client and always closes the client afterwards. */
export async function withAdmin<T>(
  io: CommandContext,
  address: AdminAddress,
  use: (admin: KafkaClient) => Promise<T>,
): Promise<T> {
  const admin = await openAdmin(io, address);
  try {
    return await use(admin);
  } finally {
    admin.close();
  }
}

/**
 * Runs `use` with an admin client. Kafka's tool prints a failure on stdout, and logs it.
 * @param command the name of the tool in Kafka's message, such as `topic command`
 */
export async function runAdminCommand(
  io: CommandContext,
  address: AdminAddress,
  command: string,
  logger: string,
  use: (admin: KafkaClient) => Promise<void>,
): Promise<void> {
  const admin = await openAdmin(io, address).catch((error: unknown) => {
    throw errorWithStackTrace(error);
  });
  try {
    await use(admin);
  } catch (error) {
    const reason = javaMessageOf(error);
    const stderr = logText(io, 'ERROR', `${javaTrace(error)}\n`, logger);
    throw javaFailure(
      error,
      { stdout: `Error while executing ${command} : ${reason}\n`, stderr, reason },
      oneLine(rootCauseMessage(error)),
    );
  } finally {
    admin.close();
  }
}

/** Waits like Java's Future.get: a KafkaError becomes the cause of an ExecutionException. */
export async function withExecutionException<T>(call: Promise<T>): Promise<T> {
  try {
    return await call;
  } catch (error) {
    throw error instanceof KafkaError ? executionException(error) : error;
  }
}
