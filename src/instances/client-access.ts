/** The startup output of a broker or cluster secured with `--user` or `--tls`. It never contains a password. */
import { setVariableLine, shellWord } from '../common/base/system/shell-word.ts';
import { hintText, joinMessages, type Message } from '../common/base/text/hint.ts';
import type { ClientSecurityInfo } from '../common/security/setup/client-settings.ts';
import { CLIENT_MECHANISM, clientFilesIn } from '../common/security/setup/client-settings.ts';
import { protocolName } from '../common/security/setup/node-properties.ts';

export interface ClientAccess extends ClientSecurityInfo {
  /** The directory of the files for clients. */
  readonly directory: string;
  readonly bootstrapServers: string;
  readonly acls: boolean;
}

/** A one-line summary of the security settings. */
export function securityText({ users, tls, acls, caFile }: ClientAccess): string {
  const names = users.map(({ name }, i) => (acls && i === 0 ? `${name} (super user)` : name));
  return [
    users.length === 0 ? 'no authentication' : `SASL users: ${names.join(', ')}`,
    ...(acls ? ['ACLs enforced'] : []),
    tls ? `TLS${caFile === undefined ? '' : ` with the CA ${caFile}`}` : 'not encrypted',
  ].join('; ');
}

/** The `security` of the ready event in JSON. */
export function securityJson({ users, tls, acls, caFile, directory }: ClientAccess) {
  const protocol = protocolName(users.length > 0, tls);
  return { protocol, users: users.map(({ name }) => name), acls, caFile, ...clientFilesIn(directory) };
}

/** The shell line that gives ottla's tools the client settings. */
export function exportLine({ directory }: ClientAccess): string {
  return setVariableLine('OTTLA_COMMAND_CONFIG', clientFilesIn(directory).commandConfig);
}

/** Lines to paste for Kafka's tools, kcat and kafkajs. */
export function otherClientsText({ users: [user], tls, caFile, directory, bootstrapServers }: ClientAccess): Message {
  const { commandConfig, kcatConfig } = clientFilesIn(directory);
  const literal = (text: string): string => `'${text.replaceAll(/['\\]/g, '\\$&')}'`;
  const ssl = caFile === undefined ? 'true' : `{ ca: fs.readFileSync(${literal(caFile)}) }`;
  const sasl = user && `mechanism: '${CLIENT_MECHANISM.toLowerCase()}', username: '${user.name}', password: PASSWORD`;
  const options = [
    `brokers: [${bootstrapServers.split(',').map(literal).join(', ')}]`,
    ...(tls ? [`ssl: ${ssl}`] : []),
    ...(sasl === undefined ? [] : [`sasl: { ${sasl} }`]),
  ];
  return joinMessages(
    [
      "With Kafka's tools, kcat and kafkajs:",
      `  kafka-topics.sh --bootstrap-server ${bootstrapServers} --command-config ${shellWord(commandConfig)} --list`,
      hintText`  [[kcat -F ${shellWord(kcatConfig)} -L]]`,
      `  new Kafka({ ${options.join(',\n    ')} })\n`,
    ],
    '\n',
  );
}
