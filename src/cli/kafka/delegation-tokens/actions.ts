import {
  createDelegationToken,
  describeDelegationTokens,
  expireDelegationToken,
  renewDelegationToken,
} from '../../../client/admin/security/delegation-tokens.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { executionException, illegalArgument } from '../../java/errors.ts';
import { parsePrincipal } from '../../java/principal.ts';
import type { AdminActionContext } from '../admin/admin-session.ts';
import { errorWithStackTrace } from '../output/failures.ts';
import { printJson } from '../output/json-output.ts';
import type { TokensCommandLine } from './options.ts';
import { formatLocalDate, javaList, kafkaDate, kafkaTable, printNewToken, printTokens, tokenJson } from './print.ts';

type ActionContext = AdminActionContext<TokensCommandLine>;

/** The messages shown at a terminal, by Kafka error name. */
const FRIENDLY_MESSAGES: Readonly<Record<string, string>> = {
  DELEGATION_TOKEN_AUTH_DISABLED:
    'tokens are turned off; start every node with the same --override delegation.token.secret.key=KEY',
  DELEGATION_TOKEN_REQUEST_NOT_ALLOWED:
    'this needs authentication with a password or a certificate; a delegation token is not enough',
  DELEGATION_TOKEN_NOT_FOUND: 'no token has this HMAC; --describe --output json lists your tokens',
  DELEGATION_TOKEN_OWNER_MISMATCH: 'only the owner and the renewers of a token may renew or expire it',
  DELEGATION_TOKEN_EXPIRED: 'the token has expired; --create makes a new one',
  INVALID_PRINCIPAL_TYPE: 'a renewer must be a user, such as User:bob',
};

export async function runAction(context: ActionContext): Promise<void> {
  try {
    if (context.line.has('create')) await create(context);
    else if (context.line.has('describe')) await describe(context);
    else await changeExpiry(context);
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    throw errorWithStackTrace(executionException(error), FRIENDLY_MESSAGES[error.errorName]);
  }
}

/** Prints output of Kafka's tool that is omitted at a terminal and in JSON mode. */
function printIfPiped({ line, io }: ActionContext, text: string): void {
  if (line.output === 'text' && !io.terminal.stdout) io.stdout.write(text);
}

/** A period as it was typed, and its value for the request. A period beyond the safe integers is infinite. */
function periodOf(
  line: TokensCommandLine,
  option: 'max-life-time-period' | 'renew-time-period' | 'expiry-time-period',
) {
  const ms = line.longOf(option);
  if (ms === undefined) return line.reject(`Option [${option}] needs a number of milliseconds, or -1`);
  const text = BigInt(line.valueOf(option) ?? '').toString();
  return { text, ms: Number.isSafeInteger(ms) ? ms : ms * Number.POSITIVE_INFINITY };
}

/** Decodes the HMAC with the checks of Java's Base64.Decoder. Node would skip wrong characters. */
function decodeHmac(text: string): Buffer {
  const illegalCharacter = /[^A-Za-z0-9+/=]/.exec(text)?.[0];
  if (illegalCharacter !== undefined)
    throw illegalArgument(`Illegal base64 character ${illegalCharacter.charCodeAt(0).toString(16)}`);
  if (text.length === 1) throw illegalArgument('Input byte[] should at least have 2 bytes for base64 bytes');
  if (text.replace(/(?<!=)=+$/, '').length % 4 === 1)
    throw illegalArgument('Last unit does not have enough valid bits');
  return Buffer.from(text, 'base64');
}

async function create(context: ActionContext): Promise<void> {
  const { admin, line, io } = context;
  const renewers = line.explicitValuesOf('renewer-principal').map(parsePrincipal);
  const lifetime = periodOf(line, 'max-life-time-period');
  const parameters = `renewers :${javaList(renewers)} , max-life-time-period :${lifetime.text}`;
  printIfPiped(context, `Calling create token operation with ${parameters}\n`);
  const [owner] = line.explicitValuesOf('owner-principal').map(parsePrincipal);
  const token = await createDelegationToken(admin, { owner, renewers, maxLifetimeMs: lifetime.ms });
  if (line.output === 'json') printJson(io, tokenJson(token));
  else if (io.terminal.stdout) printNewToken(token, admin.config, io);
  else io.stdout.write(`Created delegation token with tokenId : ${token.tokenId}\n${kafkaTable([token])}`);
}

async function describe(context: ActionContext): Promise<void> {
  const { admin, line, io } = context;
  const owners = line.explicitValuesOf('owner-principal').map(parsePrincipal);
  const ownersText = owners.length === 0 ? 'current user.' : `owners: ${javaList(owners)}`;
  printIfPiped(context, `Calling describe token operation for ${ownersText}\n`);
  const tokens = await describeDelegationTokens(admin, owners.length === 0 ? undefined : owners);
  if (line.output === 'json') printJson(io, tokens.map(tokenJson));
  else if (io.terminal.stdout) await printTokens(tokens, io);
  else io.stdout.write(`Total number of tokens : ${tokens.length}${kafkaTable(tokens)}`);
}

/** Runs `--renew` or `--expire`. */
async function changeExpiry(context: ActionContext): Promise<void> {
  const { admin, line, io } = context;
  const isRenewal = line.has('renew');
  const action = isRenewal ? 'renew' : 'expire';
  const hmac = line.valueOf('hmac') ?? line.reject('Option [hmac] needs the HMAC of a token');
  const period = periodOf(line, isRenewal ? 'renew-time-period' : 'expiry-time-period');
  printIfPiped(
    context,
    `Calling ${action} token operation with hmac :${hmac} , ${action}-time-period :${period.text}\n`,
  );
  const change = isRenewal ? renewDelegationToken : expireDelegationToken;
  const expiryTimestamp = await change(admin, decodeHmac(hmac), period.ms);
  if (line.output === 'json') printJson(io, { expiryTimestamp });
  else if (io.terminal.stdout) {
    const isRemoved = !isRenewal && period.ms < 0;
    io.stdout.write(
      isRemoved ? 'The token is removed.\n' : `The token expires: ${formatLocalDate(expiryTimestamp)}.\n`,
    );
  } else io.stdout.write(`Completed ${action} operation. New expiry date : ${kafkaDate(expiryTimestamp)}`);
}
