import { HTTP_SIGN } from '../../../base/own-clients.ts';
import { describeCluster } from '../../../client/admin/cluster/cluster.ts';
import { ConfigResourceType, describeConfigs } from '../../../client/admin/configs.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { accountsOf, remoteBroker } from '../../../control/remote.ts';
import { isLoopback } from '../../../http/addresses.ts';
import type { AccountSource } from '../../../inspect/accounts.ts';
import type { ToolIo } from '../tool.ts';
import { localBrokers } from './local-pages.ts';

const SIGN_TIMEOUT_MS = 2000;

/** The brokers of the library leave no note on this machine, so they are asked. Another Kafka knows no such config. */
async function servesHttp(client: KafkaClient): Promise<boolean> {
  if (!(await describeCluster(client)).nodes.every(({ host }) => isLoopback(host))) return false;
  const options = { names: [HTTP_SIGN], timeoutMs: SIGN_TIMEOUT_MS };
  const [answer] = await describeConfigs(client, [{ type: ConfigResourceType.BROKER, name: '' }], options);
  return answer?.entries.some(({ name }) => name === HTTP_SIGN) ?? false;
}

/** The accounts of the cluster's brokers that ottla runs on this machine. They are looked for at the first question. */
export function localAccounts(client: KafkaClient, io: ToolIo, isOttla = false): AccountSource {
  let pages: ReturnType<typeof localBrokers> | undefined;
  const find = async (): ReturnType<typeof localBrokers> => {
    const known = await localBrokers(client, io, isOttla);
    return known.length === 0 && (await servesHttp(client)) ? localBrokers(client, io, true) : known;
  };
  return async (question) => {
    pages ??= find().catch(() => []);
    return accountsOf((await pages).map((page, i) => remoteBroker(i, async () => page)))(question);
  };
}
