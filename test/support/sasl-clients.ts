import { listTopics } from '../../src/client/admin/topics/list-topics.ts';
import { KafkaClient } from '../../src/client/index.ts';
import { jaasConfig } from '../../src/common/security/setup/security-options.ts';

export const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'];

export function saslProperties(name: string, password: string, mechanism = 'PLAIN'): Record<string, string> {
  const options = Object.entries({ username: name, password });
  const module = mechanism === 'PLAIN' ? 'plain.Plain' : 'scram.Scram';
  return { 'sasl.mechanism': mechanism, 'sasl.jaas.config': jaasConfig(module, options) };
}

export async function withClient<T>(
  properties: Readonly<Record<string, string>>,
  use: (client: KafkaClient) => Promise<T>,
): Promise<T> {
  const client = await KafkaClient.create('admin', new Map(Object.entries(properties)));
  try {
    return await use(client);
  } finally {
    client.close();
  }
}

/** The topics that a client sees; 'rejected' when authentication or the TLS handshake fails. */
export async function visibleTopics(properties: Readonly<Record<string, string>>): Promise<string[] | 'rejected'> {
  try {
    return (await withClient(properties, listTopics)).map(({ name }) => name).sort();
  } catch (error) {
    if (/Authentication failed|SSL handshake failed/.test(String(error))) return 'rejected';
    throw error;
  }
}

/** The mechanisms with which a user can authenticate. */
export async function mechanismsOf(properties: Readonly<Record<string, string>>, name: string, password: string) {
  const results = await Promise.all(
    MECHANISMS.map((mechanism) => visibleTopics({ ...properties, ...saslProperties(name, password, mechanism) })),
  );
  return MECHANISMS.filter((_, i) => results[i] !== 'rejected');
}
