import { causesOf } from '../../base/errors.ts';
import { KafkaError } from '../../base/kafka-error.ts';
import type { KafkaClient } from '../../client/index.ts';
import { accountsOf, remoteBroker } from '../../control/remote.ts';
import { HttpTimeout } from '../../http/client.ts';
import type { AccountSource } from '../../inspect/accounts.ts';
import type { CommandContext } from '../framework/context.ts';
import { localBrokers } from './local-pages.ts';

export type LocalAccounts = AccountSource & {
  /** Why a broker's diagnostics were missing from a result so far, as a message fragment; undefined when none were. */
  missing(): string | undefined;
};

const ONLY_LOCAL_OTTLA = 'only an ottla broker on the same machine tells that, by HTTP and to a super user';
const LATE = 'a broker has not answered in time';

function reasonOf(error: unknown): string {
  const isLate = causesOf(error).some(
    (cause) => cause instanceof HttpTimeout || (cause instanceof KafkaError && cause.errorName === 'REQUEST_TIMED_OUT'),
  );
  if (isLate) return LATE;
  const isAbsent = error instanceof KafkaError && error.errorName === 'BROKER_NOT_AVAILABLE';
  return isAbsent ? 'a broker does not answer by HTTP, as with --no-page' : 'a broker does not tell it to this user';
}

/**
 * Fetches diagnostics over HTTP from the cluster's brokers that ottla runs on this machine. They are discovered on the
 * first query.
 */
export function localAccounts(client: KafkaClient, io: CommandContext, isOttla = false): LocalAccounts {
  let targets: ReturnType<typeof localBrokers> | undefined;
  let reason: string | undefined;
  const miss = (error: unknown): [] => {
    reason = reasonOf(error);
    return [];
  };
  const source: AccountSource = async (question) => {
    targets ??= localBrokers(client, io, isOttla).catch(miss);
    const brokers = (await targets).map((target, i) => remoteBroker(i, async () => target));
    if (brokers.length === 0) reason ??= ONLY_LOCAL_OTTLA;
    return accountsOf(brokers, miss)(question);
  };
  return Object.assign(source, { missing: () => reason });
}
