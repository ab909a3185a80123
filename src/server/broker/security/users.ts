/**
 * Writes {@link UserChanges} to the metadata log. Every node of a cluster does so; after the first, it is a no-op.
 *
 * A node opens its broker listeners when its own metadata has the changes. Its controller listener opens earlier, and
 * rejects the affected users until then.
 */
import type { Callback } from '../../../common/base/callback.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import { encodeRequest } from '../../../common/protocol/header.ts';
import { expireDelegationTokenRequest } from '../../../common/protocol/messages/40-expire-delegation-token.ts';
import {
  alterUserScramCredentialsRequest,
  alterUserScramCredentialsResponse,
} from '../../../common/protocol/messages/51-alter-user-scram-credentials.ts';
import { envelopeRequest, envelopeResponse } from '../../../common/protocol/messages/58-envelope.ts';
import { parseTokenPrincipal, tokenHmac } from '../../../common/security/delegation-tokens.ts';
import { outdatedPasswordCheck, type ScramUsers } from '../../../common/security/sasl/scram.ts';
import { SCRAM_HASHES } from '../../../common/security/sasl/scram-keys.ts';
import { CLIENT_MECHANISM } from '../../../common/security/setup/client-settings.ts';
import { type ScramUser, storeScramUsers } from '../../../common/security/setup/scram-users.ts';
import { passwordResetText } from '../../../common/security/setup/security-options.ts';
import type { UserChanges } from '../../../common/security/setup/user-changes.ts';
import type { ControllerApi } from '../../metadata/controller/controller-api.ts';
import type { RaftNode } from '../../raft/raft-node.ts';
import type { PickNodeContext } from '../config/node-context.ts';
import { type ControllerCall, controllerCall } from '../peers/controller-calls.ts';
import type { ControllerChannel } from '../peers/controller-channel.ts';
import { encodePrincipal } from '../peers/forwarder.ts';

const POLL_INTERVAL_MS = 5;
/** The changes are sent again when they have not arrived in this time. */
const RESEND_INTERVAL_MS = 5000;
const SIZE_PREFIX_BYTES = 4;
const LOOPBACK = Buffer.from([127, 0, 0, 1]);

const alterCredentials = controllerCall(
  alterUserScramCredentialsRequest,
  alterUserScramCredentialsResponse,
  (controller, ...call) => controller.alterUserScramCredentials(...call),
  ({ results = [] }) =>
    results[0]?.errorCode === ErrorCode.NOT_CONTROLLER ? ErrorCode.NOT_CONTROLLER : ErrorCode.NONE,
);

// Only the owner of a token may expire it, so the request is sent in an Envelope with that principal.
const expireToken: ControllerCall<{ hmac: Buffer; owner: string }, object> = {
  local: (controller: ControllerApi, { hmac, owner }, reply) =>
    controller.expireToken(
      { hmac, expiryTimePeriodMs: -1, unknownTaggedFields: undefined },
      parseTokenPrincipal(owner),
      reply,
    ),
  remote(nodeChannel, { hmac, owner }, timeoutMs, reply) {
    const frame = encodeRequest(expireDelegationTokenRequest, 2, 0, null, { hmac, expiryTimePeriodMs: -1 });
    const envelope = {
      requestData: Buffer.concat(frame).subarray(SIZE_PREFIX_BYTES),
      requestPrincipal: encodePrincipal(parseTokenPrincipal(owner)),
      clientHostAddress: LOOPBACK,
    };
    nodeChannel.send(envelopeRequest, envelopeResponse, envelope, timeoutMs, ({ response, error }) =>
      reply(error ?? response),
    );
  },
};

function hasCredential(storedUsers: ScramUsers, name: string): boolean {
  return Object.values(SCRAM_HASHES).some(({ id }) => storedUsers.scramCredential(name, id) !== undefined);
}

/** Resolves when this node's metadata has the changes, or when `isStopped` returns true. Throws KafkaError. */
export async function storeUserChanges(
  changes: UserChanges,
  { loader, clock, random, logger, config }: PickNodeContext<'loader' | 'clock' | 'random' | 'logger' | 'config'>,
  { channel, raft }: { readonly channel: ControllerChannel; readonly raft: RaftNode },
  isStopped: () => boolean,
): Promise<void> {
  const storedUsers = (): ScramUsers => loader.image.security;
  const isOutdated = outdatedPasswordCheck(storedUsers);
  // The last password for a credential counts.
  const users = [
    ...new Map(
      changes.users.flatMap(expandMechanisms).map((user) => [`${user.mechanism} ${user.name}`, user]),
    ).values(),
  ];
  const secretKey = config.stringOrNull('delegation.token.secret.key') ?? '';
  const nodeChannel = channel.openChannel();
  const send = <Q, P extends object>(call: ControllerCall<Q, P>, request: Q): Promise<P> =>
    new Promise((resolve, reject) => {
      const reply: Callback<P> = (result) => (result instanceof KafkaError ? reject(result) : resolve(result));
      channel.send<P>({
        local: (controller, onResult) => call.local(controller, request, onResult),
        remote: (onResult, timeoutMs) => call.remote(nodeChannel, request, timeoutMs, onResult),
        reply,
        timeoutMs: undefined,
      });
    });
  const warned = new Set<string>();
  try {
    for (
      let sendAtMs = 0;
      !isStopped();
      await new Promise<void>((done) => void clock.schedule(POLL_INTERVAL_MS, done))
    ) {
      // A node that is only a controller has not waited for the metadata yet.
      if (raft.highWatermark === undefined || loader.lastAppliedOffset + 1 < raft.highWatermark) continue;
      const outdated = users.filter(({ name, password, mechanism }) => isOutdated(name, password, mechanism));
      const dropped = changes.droppedNames.filter((name) => hasCredential(storedUsers(), name));
      const tokens = [...storedUsers().delegationTokens.values()].filter(
        ({ owner, expirationTimestamp, maxTimestamp }) =>
          secretKey !== '' &&
          Math.min(expirationTimestamp, maxTimestamp) > clock.nowMs() &&
          changes.droppedNames.some((name) => owner === `User:${name}`),
      );
      if (outdated.length + dropped.length + tokens.length === 0) break;
      if (clock.monotonicMs() < sendAtMs) continue;
      for (const { name } of outdated) {
        if (changes.storedNames.includes(name) && !warned.has(name)) {
          logger.warn(passwordResetText(name));
          changes.onPasswordReset?.(name);
        }
        warned.add(name);
      }
      await storeScramUsers(
        outdated,
        dropped,
        random,
        (name, mechanism) => storedUsers().scramCredential(name, mechanism)?.iterations,
        (request) => send(alterCredentials, request),
      );
      // Another node may have just expired a token. The next iteration handles the remaining ones.
      for (const { tokenId, owner } of tokens)
        await send(expireToken, { hmac: tokenHmac(secretKey, tokenId), owner }).catch(() => {});
      sendAtMs = clock.monotonicMs() + RESEND_INTERVAL_MS;
    }
    const { clientUser: user } = changes;
    if (user && !isStopped() && isOutdated(user.name, user.password, CLIENT_MECHANISM))
      logger.warn(
        `client.properties no longer works: ${user.name} was deleted or has another password. To reset it, stop the broker and start it with all its --user options`,
      );
  } catch (error) {
    if (!isStopped()) throw error;
  } finally {
    nodeChannel.close();
  }
}

function expandMechanisms(user: ScramUser): ScramUser[] {
  return user.mechanism === undefined ? Object.keys(SCRAM_HASHES).map((mechanism) => ({ ...user, mechanism })) : [user];
}
