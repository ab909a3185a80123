import { FOLLOWS_SCRAM_OPTION, type LoginModule, PLAIN_MODULE } from './jaas.ts';
import {
  AUTHORIZATION_ID_MISMATCH,
  type Challenge,
  constantTimeEquals,
  NO_TOKEN,
  SaslFailure,
  type SaslServerMechanism,
  userPrincipal,
} from './mechanism.ts';
import { outdatedPasswordCheck, type ScramUsers } from './scram.ts';

const USER_PREFIX = 'user_';
const INVALID_CREDENTIALS = 'Authentication failed: Invalid username or password';

/** The passwords by user, from the options `user_<name>="<password>"`. The first module with a user wins. */
export function plainUsers(modules: readonly LoginModule[]): ReadonlyMap<string, string> {
  const users = new Map<string, string>();
  for (const { options } of modules.filter(({ className }) => className === PLAIN_MODULE).reverse()) {
    for (const [key, password] of options) {
      if (key.startsWith(USER_PREFIX)) users.set(key.slice(USER_PREFIX.length), password);
    }
  }
  return users;
}

type PasswordCheck = (user: string, password: string) => boolean;

/**
 * Returns a check that is true when a user's PLAIN password no longer matches its SCRAM credentials; see
 * {@link FOLLOWS_SCRAM_OPTION}.
 */
export function outdatedJaasPasswordCheck(
  modules: readonly LoginModule[],
  scramUsers: () => ScramUsers,
): PasswordCheck {
  const options = modules.find((module) => module.options.get(FOLLOWS_SCRAM_OPTION) === 'true')?.options;
  const isOutdated = outdatedPasswordCheck(scramUsers);
  return (user, password) => options !== undefined && user !== options.get('username') && isOutdated(user, password);
}

/**
 * SASL/PLAIN (RFC 4616). The only token is `[authorization id] NUL user NUL password`.
 * @param isOutdated called only with the passwords in `users`
 */
export function plainMechanism(
  users: ReadonlyMap<string, string>,
  isOutdated: PasswordCheck = () => false,
): SaslServerMechanism {
  // An unknown user takes as long as a wrong password.
  const passwordMatches = (user: string, password: string): boolean =>
    constantTimeEquals(users.get(user) ?? '', password) && password !== '';

  const evaluate = (token: Buffer): Challenge | SaslFailure => {
    const parts = token.toString().split('\0', 4);
    if (parts.length !== 3) {
      const message = `Invalid SASL/PLAIN response: expected 3 tokens, got ${parts.length}`;
      return new SaslFailure('sends a SASL message that is not valid for PLAIN', message);
    }
    const [authorizationId, user = '', password = ''] = parts;
    if (user === '')
      return new SaslFailure(
        'fails authentication without a user name',
        'Authentication failed: username not specified',
      );
    if (password === '') {
      return new SaslFailure(
        'fails authentication without a password',
        'Authentication failed: password not specified',
      );
    }
    if (!passwordMatches(user, password)) {
      // An unknown name is not logged: it may be a password in the wrong field.
      const reason = users.has(user)
        ? `fails authentication with a wrong password for user ${JSON.stringify(user)} (PLAIN)`
        : 'fails authentication with a user name that PLAIN does not know; its users are in the JAAS configuration';
      return new SaslFailure(reason, INVALID_CREDENTIALS);
    }
    if (isOutdated(user, password)) {
      const reason = `fails authentication with the former password of user ${JSON.stringify(user)} (PLAIN); its SCRAM credentials have changed, so it has to use SCRAM`;
      return new SaslFailure(reason, INVALID_CREDENTIALS);
    }
    if (authorizationId !== '' && authorizationId !== user) return AUTHORIZATION_ID_MISMATCH;
    return { token: NO_TOKEN, identity: { principal: userPrincipal(user) } };
  };

  return {
    begin: () => (token, done) => done(evaluate(token)),
    check: (credentials, done) => {
      const isValid =
        'user' in credentials &&
        passwordMatches(credentials.user, credentials.password) &&
        !isOutdated(credentials.user, credentials.password);
      done(isValid ? userPrincipal(credentials.user) : undefined);
    },
  };
}
