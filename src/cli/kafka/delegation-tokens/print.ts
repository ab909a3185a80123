import type { DelegationToken } from '../../../client/admin/security/delegation-tokens.ts';
import type { ClientConfig } from '../../../client/client-config.ts';
import { logDate } from '../../../common/base/java/log-date.ts';
import type { CommandContext } from '../../framework/context.ts';
import { printMessage } from '../../framework/render.ts';
import { writeTable } from '../../terminal/terminal.ts';

const KAFKA_TITLES = ['TOKENID', 'HMAC', 'OWNER', 'REQUESTER', 'RENEWERS', 'ISSUEDATE', 'EXPIRYDATE', 'MAXDATE'];
const KAFKA_WIDTHS = [15, 30, 15, 15, 25, 15, 15, 15];
/** The last time that a Date can hold. */
const LAST_DATE_MS = 8.64e15;

/** The local time to the minute: `2025-03-01 14:05`. */
export function formatLocalDate(timeMs: number): string {
  return timeMs > LAST_DATE_MS ? 'never' : logDate(timeMs).slice(0, -':00,000'.length);
}

/** The same in Kafka's form: `2025-03-01T14:05`. Java shows the largest long as a date; this is that date in UTC. */
export function kafkaDate(timeMs: number): string {
  return timeMs > LAST_DATE_MS ? '292278994-08-17T07:12' : formatLocalDate(timeMs).replace(' ', 'T');
}

export function javaList(texts: readonly string[]): string {
  return `[${texts.join(', ')}]`;
}

/** Kafka's table, with an empty line before each row. */
export function kafkaTable(tokens: readonly DelegationToken[]): string {
  const rows = tokens.map((token) => [
    token.tokenId,
    token.hmac.toString('base64'),
    token.owner,
    token.requester,
    javaList(token.renewers),
    ...[token.issueTimestamp, token.expiryTimestamp, token.maxTimestamp].map(kafkaDate),
  ]);
  const rowText = (cells: readonly string[]) => cells.map((cell, i) => cell.padEnd(KAFKA_WIDTHS[i] ?? 0)).join(' ');
  return [KAFKA_TITLES, ...rows].map((cells) => `\n${rowText(cells)}\n`).join('');
}

export function tokenJson(token: DelegationToken): object {
  return { ...token, hmac: token.hmac.toString('base64') };
}

/** The client's truststore properties, with a placeholder for the password. */
function truststoreLines({ values }: ClientConfig): string[] {
  const names = ['type', 'location', 'certificates', 'password'].map((name) => `ssl.truststore.${name}`);
  return [...names, 'ssl.endpoint.identification.algorithm']
    .filter((name) => values.isSet(name))
    .map((name) => {
      const value = name.endsWith('password') ? 'PASSWORD_OF_THE_TRUST_STORE' : values.string(name);
      return `${name}=${value.replaceAll('\\', '\\\\').replaceAll(/\r?\n/g, '\\n')}`;
    });
}

/** Prints a new token, and the client settings that authenticate with it. */
export function printNewToken(token: DelegationToken, config: ClientConfig, io: CommandContext): void {
  const usesTls = config.securityProtocol.endsWith('SSL');
  const jaasOptions = `username="${token.tokenId}" password="${token.hmac.toString('base64')}" tokenauth="true"`;
  const lines = [
    `Created the token ${token.tokenId} for ${token.owner}.`,
    `It expires: ${formatLocalDate(token.expiryTimestamp)}. With renewals: ${formatLocalDate(token.maxTimestamp)}.`,
    '',
    'A client authenticates with these settings, on a listener with SCRAM. The password is the HMAC of the token.',
    '',
    `security.protocol=${usesTls ? 'SASL_SSL' : 'SASL_PLAINTEXT'}`,
    'sasl.mechanism=SCRAM-SHA-256',
    `sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required ${jaasOptions};`,
    ...(usesTls ? truststoreLines(config) : []),
  ];
  io.stdout.write(`${lines.join('\n')}\n`);
}

const COLUMNS = [
  'Token',
  'Owner',
  { title: 'Requester', dropOrder: 2 },
  { title: 'Renewers', dropOrder: 4, shorten: 'end' },
  { title: 'Issued', dropOrder: 1 },
  'Expires',
  { title: 'Renewable until', dropOrder: 3 },
] as const;

/** Prints the terminal table. It omits the HMAC, which is a password and has 88 characters. */
export async function printTokens(tokens: readonly DelegationToken[], io: CommandContext): Promise<void> {
  const rows = tokens
    .toSorted((a, b) => a.issueTimestamp - b.issueTimestamp)
    .map((token) => [
      token.tokenId,
      token.owner,
      token.requester,
      token.renewers.join(', ') || '-',
      ...[token.issueTimestamp, token.expiryTimestamp, token.maxTimestamp].map(formatLocalDate),
    ]);
  await writeTable(io, COLUMNS, rows, 'There are no such tokens, or you may not see them.');
  if (rows.length > 0) printMessage(io, '\n--output json shows the HMACs, too.\n');
}
