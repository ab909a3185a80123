import { type LoginModule, PLAIN_MODULE } from './jaas.ts';
import {
  type Challenge,
  isSameSecret,
  type Mechanism,
  NO_TOKEN,
  OTHER_AUTHORIZATION_ID,
  Refusal,
  userNamed,
} from './mechanism.ts';

const USER_PREFIX = 'user_';

/** The passwords by user, from the options `user_<name>="<password>"`. The first module with a user counts. */
export function plainUsers(modules: readonly LoginModule[]): ReadonlyMap<string, string> {
  const users = new Map<string, string>();
  for (const { options } of modules.filter(({ className }) => className === PLAIN_MODULE).reverse()) {
    for (const [key, password] of options) {
      if (key.startsWith(USER_PREFIX)) users.set(key.slice(USER_PREFIX.length), password);
    }
  }
  return users;
}

/** SASL/PLAIN (RFC 4616). The only token is `[authorization id] NUL user NUL password`. */
export function plainMechanism(users: ReadonlyMap<string, string>): Mechanism {
  // An unknown user takes as long as a wrong password.
  const isRight = (user: string, password: string): boolean =>
    isSameSecret(users.get(user) ?? '', password) && password !== '';

  const answer = (token: Buffer): Challenge | Refusal => {
    const parts = token.toString().split('\0', 4);
    if (parts.length !== 3) {
      const message = `Invalid SASL/PLAIN response: expected 3 tokens, got ${parts.length}`;
      return new Refusal('sends a login that is not in the format of PLAIN', message);
    }
    const [authorizationId, user = '', password = ''] = parts;
    if (user === '') return new Refusal('logs in without a user name', 'Authentication failed: username not specified');
    if (password === '') {
      return new Refusal('logs in without a password', 'Authentication failed: password not specified');
    }
    if (!isRight(user, password)) {
      // An unknown name is not logged: it may be a password in the wrong field.
      const reason = users.has(user)
        ? `logs in with a wrong password for user ${JSON.stringify(user)} (PLAIN)`
        : 'logs in with a user name that PLAIN does not know; its users are in the JAAS configuration';
      return new Refusal(reason, 'Authentication failed: Invalid username or password');
    }
    if (authorizationId !== '' && authorizationId !== user) return OTHER_AUTHORIZATION_ID;
    return { token: NO_TOKEN, identity: { principal: userNamed(user) } };
  };

  return {
    begin: () => (token, done) => done(answer(token)),
    check: (given, done) =>
      done('user' in given && isRight(given.user, given.password) ? userNamed(given.user) : undefined),
  };
}
