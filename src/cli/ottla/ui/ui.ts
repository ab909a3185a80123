import { createServer, type Server } from 'node:net';
import { resolve as resolvePath } from 'node:path';
import { getAuthorizedOperations } from '../../../client/diagnostics/authorized-operations.ts';
import { messageOf } from '../../../common/base/errors.ts';
import { isLoopback } from '../../../common/base/hosts.ts';
import { bindFailureReason, listenOn } from '../../../common/base/system/listen.ts';
import { schemeOf } from '../../../http/scheme.ts';
import { runningNodes } from '../../../instances/running-nodes.ts';
import type { RegistryConnection } from '../../../schema-registry/sources/http-client.ts';
import { withOttlaAdmin } from '../../connection/ottla-session.ts';
import { principalOf } from '../../connection/security/missing-permissions.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError, usageError } from '../../framework/error.ts';
import { printResult } from '../../framework/render.ts';
import { isRemote } from '../../instances/local-http-endpoints.ts';
import { printNote } from '../../records/messages.ts';
import { openTargetWithSchemas, usableRegistry } from '../../serde/schema-sources.ts';
import { credentialOptionsOf } from '../../targeting/target.ts';

export interface UiOptions {
  readonly schemaRegistry?: string;
  readonly port?: number;
  readonly host: string;
  readonly exact?: boolean;
  readonly allowedHost?: readonly string[];
}

/** The event when the web UI is ready. */
export type UiJson = { readonly url: string; readonly bootstrapServers: string };

const DEFAULT_PORT = 8080;
const FALLBACK_PORT_COUNT = 20;

/** Serves the web UI for any Kafka cluster until interrupted. */
export async function serveUi(options: UiOptions, io: CommandContext): Promise<undefined> {
  const connection = await openTargetWithSchemas(options, io, {
    clientKinds: ['admin', 'producer', 'consumer'],
    mayChangeData: true,
  });
  const { target, settings: properties } = connection;
  const warn = (message: string): void => printNote(io, message);
  // The web UI shows which cluster it changes, so it may follow an address whose broker returns with a new cluster ID.
  // A named instance stays pinned.
  const { guard, selectedReadOnly } = target;
  if (guard.clusterId === undefined && selectedReadOnly === undefined && !target.bootstrapServers.includes(','))
    guard.onReplaced = (cluster) => warn(`${target.bootstrapServers} now belongs to ${cluster}; the web UI shows that`);
  const registry = await usableRegistry(connection.schemas.registry, io, warn);
  const exposedSecret = clusterSecretKind(properties) ?? (await registrySecretKind(registry));
  checkHost(options.host, exposedSecret);
  const bootstrapServer = target.bootstrapServers;
  // A wrong password or missing settings end the command here.
  const { isLimited, isMetadataOnly, principal } = await withOttlaAdmin(connection, io, async (admin) => ({
    isLimited: (await getAuthorizedOperations(admin)).isLimited,
    isMetadataOnly: options.exact !== true && (await isRemote(target, admin, io)),
    principal: principalOf(admin),
  }));
  const { HttpService } = await import('../../../node/http/service.ts');
  // Commands suggested by the web UI must work in any directory.
  const commandConfig = target.commandConfig && resolvePath(io.cwd, target.commandConfig);
  const fileOptions = credentialOptionsOf({ ...target, commandConfig });
  const service = new HttpService({
    clock: io.clock,
    random: io.random,
    logger: {
      info: () => {},
      warn,
      error: (message, cause) => warn(cause === undefined ? message : `${message}: ${cause}`),
    },
    clientProperties: properties,
    guard,
    schemaRegistry: registry,
    isMetadataOnly,
    commandPrefix: { command: 'ottla', bootstrapServers: bootstrapServer, options: fileOptions, principal },
    name: () => target.profile?.name ?? target.instanceName,
    allowedHosts: options.allowedHost ?? [],
  });
  const server = createServer((socket) => service.accept(socket));
  const port = await listen(server, options);
  // The web UI runs without its registry too, because that may come back.
  const source = registry && new (await import('../../../schema-registry/index.ts')).HttpSource(registry, io.clock);
  source?.check().catch((error: unknown) => {
    if (server.listening) warn(`${messageOf(error)}; records with a schema are not decoded meanwhile`);
  });
  const host = /^(?:127\.0\.0\.1|0\.0\.0\.0)$/.test(options.host) ? 'localhost' : options.host;
  const url = `http://${host}:${port}`;
  const profile = target.profile ? ` for ${target.profile.description}` : '';
  const risk = exposedSecret
    ? ` (no authentication: every user of this machine can use it with your ${exposedSecret})`
    : '';
  const json: UiJson = { url, bootstrapServers: bootstrapServer };
  await printResult(io, { json, text: `${io.name}: ${bootstrapServer} is on ${url}${profile}${risk}` });
  const localNode = runningNodes(io.env).find(({ bootstrapServers }) => bootstrapServers === bootstrapServer);
  if (localNode !== undefined && !isLimited && io.terminal.stderr) {
    const scheme = schemeOf({ securityProtocol: properties.get('security.protocol')?.toUpperCase() ?? '' });
    warn(`this broker has its own web UI, which shows more: ${scheme}://${localNode.bootstrapServers}`);
  }
  await new Promise<void>((resolve) => {
    const removeSignalHandler = io.onInterrupt(() => {
      removeSignalHandler();
      resolve();
    });
  });
  server.close();
  source?.close();
  service.close();
}

/** The kind of secret with which the settings authenticate to the cluster. */
function clusterSecretKind(properties: ReadonlyMap<string, string>): 'credentials' | 'certificate' | undefined {
  if (/^\s*SASL/i.test(properties.get('security.protocol') ?? '')) return 'credentials';
  return properties.has('ssl.keystore.location') || properties.has('ssl.keystore.key') ? 'certificate' : undefined;
}

async function registrySecretKind(registry: RegistryConnection | undefined): Promise<string | undefined> {
  const endpoints = (await registry?.endpoints().catch(() => undefined)) ?? [];
  return endpoints.some(({ isAuthenticated }) => isAuthenticated) ? 'credentials for the schema registry' : undefined;
}

/** The web UI has no authentication, so it must not let other machines act with the user's password or certificate. */
function checkHost(host: string, exposedSecret: string | undefined): void {
  if (isLoopback(host) || exposedSecret === undefined) return;
  throw usageError(
    `the web UI cannot listen on ${host}: everybody who reaches it could use the cluster with your ${exposedSecret}`,
    'Leave out --host; from another machine, use a tunnel: ssh -L 8080:localhost:8080 THIS-MACHINE',
  );
}

/** Listens on `--port`, or on the first free port from the default on. */
async function listen(server: Server, { host, port }: UiOptions): Promise<number> {
  const last = port ?? DEFAULT_PORT + FALLBACK_PORT_COUNT;
  for (let candidate = port ?? DEFAULT_PORT; ; candidate++) {
    try {
      return await listenOn(server, host, candidate);
    } catch (error) {
      const inUseReason = bindFailureReason(error);
      if (inUseReason !== undefined && candidate < last) continue;
      const reason = inUseReason === undefined ? (error as Error).message : `the port ${inUseReason}`;
      throw new CommandError('PORT_IN_USE', `cannot listen on ${host}:${candidate}: ${reason}`);
    }
  }
}
