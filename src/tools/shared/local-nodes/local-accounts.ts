import type { KafkaClient } from '../../../client/index.ts';
import { accountsOf, remoteBroker } from '../../../control/remote.ts';
import type { AccountSource } from '../../../inspect/accounts.ts';
import type { ToolIo } from '../tool.ts';
import { localBrokers } from './local-pages.ts';

/** The accounts of the cluster's brokers that ottla runs on this machine. They are looked for at the first question. */
export function localAccounts(client: KafkaClient, io: ToolIo, isOttla = false): AccountSource {
  let pages: ReturnType<typeof localBrokers> | undefined;
  return async (question) => {
    pages ??= localBrokers(client, io, isOttla).catch(() => []);
    return accountsOf((await pages).map((page, i) => remoteBroker(i, async () => page)))(question);
  };
}
