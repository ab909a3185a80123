import { defaultEnvironment } from '../../src/client/environment.ts';
import { silentLogger } from '../../src/common/base/logger.ts';
import { type RegistryRequest, SchemaRegistry, type SchemaRegistryOptions } from '../../src/schema-registry/index.ts';

/** Creates a registry for a broker or cluster. The test closes it. */
export function registryAt(bootstrapServers: string, options: Partial<SchemaRegistryOptions> = {}): SchemaRegistry {
  return new SchemaRegistry({
    clientProperties: new Map([['bootstrap.servers', bootstrapServers]]),
    clientEnvironment: defaultEnvironment,
    nodeId: undefined,
    logger: silentLogger,
    ...options,
  });
}

/** Makes the request that a client sends with `method /path?query` and a JSON body. */
export function requestOf(line: string, body?: unknown): RegistryRequest {
  const [method = '', url = ''] = line.split(' ');
  const [path = '', query = ''] = url.split('?');
  const bytes = Buffer.from(typeof body === 'string' ? body : body === undefined ? '' : JSON.stringify(body));
  return { method, path, query: new URLSearchParams(query), body: bytes, isForwarded: false };
}

export interface Answer {
  readonly status: number;
  readonly body: unknown;
}

/** Sends a request and parses the JSON of the response. */
export async function ask(registry: SchemaRegistry, line: string, body?: unknown): Promise<Answer> {
  const response = await registry.handle(requestOf(line, body));
  return { status: response.status, body: JSON.parse(response.body) };
}

/** The text of an Avro record without fields, or with the given ones. */
export function avroRecord(name: string, ...fields: unknown[]): string {
  return JSON.stringify({ type: 'record', name, fields });
}
