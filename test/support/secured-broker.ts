/** A broker with SASL, ACLs and delegation tokens, for the tests of tools and tokens. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { tool as acls } from '../../src/cli/kafka/acls/command.ts';
import { propertiesText } from '../../src/common/configs/properties.ts';
import { saslHandshakeRequest, saslHandshakeResponse } from '../../src/common/protocol/messages/17-sasl-handshake.ts';
import {
  saslAuthenticateRequest,
  saslAuthenticateResponse,
} from '../../src/common/protocol/messages/36-sasl-authenticate.ts';
import { BrokerServer } from '../../src/server/broker/broker-server.ts';
import { createTempDir, removeTempDir } from './processes.ts';
import { connectTo, type KafkaConnection } from './raw-client.ts';
import { type CapturedOptions, type Runnable, runCaptured, type ToolResult } from './tool-io.ts';
import { wordsOf } from './words.ts';

const PLAIN_MODULE = 'org.apache.kafka.common.security.plain.PlainLoginModule';
const USERS = ['admin', 'alice', 'bob', 'carol'];

export function passwordOf(user: string): string {
  return `${user}-secret`;
}

/** The configs of a node with two listeners: PLAINTEXT for nodes and administrators, and LOGIN for SASL clients. */
export const SECURED_CONFIGS: Readonly<Record<string, string>> = {
  'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,LOGIN:SASL_PLAINTEXT,SSL:SSL,MUTUAL:SSL',
  'sasl.enabled.mechanisms': 'PLAIN',
  'listener.name.login.plain.sasl.jaas.config': `${PLAIN_MODULE} required ${USERS.map((user) => `user_${user}="${passwordOf(user)}"`).join(' ')};`,
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:ANONYMOUS;User:admin',
  'delegation.token.secret.key': 'key of the tests',
};

/** Connects to the listener LOGIN as a user. */
export async function connectAs(address: string, user: string): Promise<KafkaConnection> {
  const connection = await connectTo(address);
  await connection.send(saslHandshakeRequest, saslHandshakeResponse, 1, { mechanism: 'PLAIN' });
  const authBytes = Buffer.from(`\0${user}\0${passwordOf(user)}`);
  const { errorCode } = await connection.send(saslAuthenticateRequest, saslAuthenticateResponse, 2, { authBytes });
  if (errorCode !== 0) throw new Error(`the login of ${user} failed with ${errorCode}`);
  return connection;
}

export function saslPlainSettings(user: string, password = passwordOf(user)): Record<string, string> {
  return {
    'security.protocol': 'SASL_PLAINTEXT',
    'sasl.mechanism': 'PLAIN',
    'sasl.jaas.config': `${PLAIN_MODULE} required username="${user}" password="${password}";`,
  };
}

export class SecuredBroker {
  readonly #server: BrokerServer;
  readonly #directory: string;
  #fileCount = 0;

  private constructor(server: BrokerServer, directory: string) {
    this.#server = server;
    this.#directory = directory;
  }

  /** @param listeners the names of further listeners */
  static async start(properties: Record<string, string> = {}, listeners: string[] = []): Promise<SecuredBroker> {
    const directory = createTempDir();
    const all = {
      ...SECURED_CONFIGS,
      listeners: ['PLAINTEXT', 'LOGIN', 'CONTROLLER', ...listeners].map((name) => `${name}://localhost:0`).join(','),
      'controller.listener.names': 'CONTROLLER',
      'log.dirs': join(directory, 'data'),
      'group.initial.rebalance.delay.ms': '0',
      'offsets.topic.num.partitions': '1',
      'share.coordinator.state.topic.num.partitions': '1',
      ...properties,
    };
    return new SecuredBroker(await BrokerServer.start({ properties: new Map(Object.entries(all)) }), directory);
  }

  address(listener = 'LOGIN'): string {
    return `localhost:${this.#server.port(listener)}`;
  }

  /** Writes a client.properties; returns its path. */
  settingsFile(settings: Readonly<Record<string, string>>): string {
    const path = join(this.#directory, `client-${this.#fileCount++}.properties`);
    writeFileSync(path, propertiesText(settings));
    return path;
  }

  /** Runs a tool as a user. `line` has the arguments, separated by spaces. */
  run(tool: Runnable, user: string, line: string, options: CapturedOptions = {}): Promise<ToolResult> {
    const connectionArgs = [
      '--bootstrap-server',
      this.address(),
      '--command-config',
      this.settingsFile(saslPlainSettings(user)),
    ];
    return runCaptured(tool, [...connectionArgs, ...wordsOf(line)], options);
  }

  async allow(user: string, line: string): Promise<void> {
    const { code, stdout, stderr } = await this.run(acls, 'admin', `--add --allow-principal User:${user} ${line}`);
    if (code !== 0) throw new Error(`kafka-acls failed: ${stdout}${stderr}`);
  }

  async close(): Promise<void> {
    await this.#server.close();
    removeTempDir(this.#directory);
  }
}
