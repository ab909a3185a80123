import { type AuthenticatedIdentity, NO_TOKEN, SaslFailure, type SaslServerMechanism } from './mechanism.ts';

export class InvalidToken {
  /** The reason for the broker's log: `has expired`. It contains no part of the token. */
  readonly reason: string;
  /** The scopes that the broker requires, when the token lacks one. */
  readonly requiredScope: readonly string[] | undefined;

  constructor(reason: string, requiredScope?: readonly string[]) {
    this.reason = reason;
    this.requiredScope = requiredScope;
  }
}

/** Validates a bearer token. `done` may be called synchronously. */
export type TokenValidator = (token: string, done: (result: AuthenticatedIdentity | InvalidToken) => void) => void;

/** Identity providers keep their tokens far smaller, because they must fit into an HTTP header. */
const MAX_MESSAGE_BYTES = 128 * 1024;
const SEPARATOR = '\x01';
const HEADER = /^n,(?:a=((?:[^\0=,\x80-\xff]|=2C|=3D)+))?,$/;
const PAIR = /^[A-Za-z]+=[!-~ \t\r\n]+$/;
const AUTH = /^auth=[bB][eE][aA][rR][eE][rR] +([\w~+/.-]+=*)$/;

/** Reads `n,[a=id], ^A auth=Bearer token ^A key=value ^A ^A`. Kafka's validators accept all extensions, and use none. */
function parseMessage(message: Buffer): { token: string; authorizationId: string | undefined } | undefined {
  if (message.length > MAX_MESSAGE_BYTES) return undefined;
  const text = message.toString('latin1');
  if (!text.endsWith(SEPARATOR + SEPARATOR)) return undefined;
  const [first = '', ...pairs] = text.slice(0, -2).split(SEPARATOR);
  const header = HEADER.exec(first);
  const token = AUTH.exec(pairs.findLast((pair) => pair.startsWith('auth=')) ?? '')?.[1];
  if (header === null || token === undefined || !pairs.every((pair) => PAIR.test(pair))) return undefined;
  return { token, authorizationId: header[1] };
}

function errorText({ requiredScope }: InvalidToken): string {
  if (requiredScope === undefined) return '{"status":"invalid_token"}';
  return `{"status":"insufficient_scope", "scope":"[${requiredScope.join(', ')}]"}`;
}

/**
 * SASL/OAUTHBEARER (RFC 7628, KIP-255). An invalid token gets a JSON error response, which the client must acknowledge.
 */
export function oauthBearerMechanism(validate: TokenValidator): SaslServerMechanism {
  return {
    begin() {
      let failure: SaslFailure | undefined;
      return (message, done) => {
        if (failure !== undefined && message.length === 1 && message[0] === 1) return done(failure);
        const parsed = parseMessage(message);
        if (parsed === undefined)
          return done(new SaslFailure('sends a SASL message that is not valid for OAUTHBEARER'));
        return validate(parsed.token, (result) => {
          if (result instanceof InvalidToken) {
            const text = errorText(result);
            failure = new SaslFailure(`fails authentication with a bearer token that ${result.reason}`, text);
            return done({ token: Buffer.from(text), reason: failure.reason });
          }
          const { name } = result.principal;
          const { authorizationId = name } = parsed;
          if (authorizationId === name) return done({ token: NO_TOKEN, identity: result });
          const text = `Authentication failed: Client requested an authorization id (${authorizationId}) that is different from the token's principal name (${name})`;
          return done(
            new SaslFailure(
              'authenticates with the bearer token of one user but requests the authorization id of another',
              text,
            ),
          );
        });
      };
    },
    check(credentials, done) {
      if (!('token' in credentials)) done(undefined);
      else validate(credentials.token, (result) => done(result instanceof InvalidToken ? undefined : result.principal));
    },
  };
}
