import { type Quota, type QuotaKey, QuotaTable, type QuotaWithStats } from './quota-table.ts';
import { type QuotaWindows, SampledRate, TokenBucket } from './rates.ts';

/** The quotas of users, client ids and addresses on one node. Each node measures on its own, as in Kafka. */
export class ClientQuotas {
  readonly windows: QuotaWindows;
  readonly tables: Readonly<Record<QuotaKey, QuotaTable>>;
  /** False while no user and no client id has a quota. Requests are not measured then. */
  quotasEnabled = false;

  constructor(windows: QuotaWindows, controllerWindows: QuotaWindows) {
    this.windows = windows;
    const rates = () => new QuotaTable(() => new SampledRate(windows));
    this.tables = {
      producer_byte_rate: rates(),
      consumer_byte_rate: rates(),
      request_percentage: rates(),
      controller_mutation_rate: new QuotaTable(() => new TokenBucket(controllerWindows)),
      connection_creation_rate: rates(),
    };
  }

  replace(quotas: readonly Quota[]): void {
    for (const [key, table] of Object.entries(this.tables)) table.replace(quotas.filter((quota) => quota.key === key));
    this.quotasEnabled = quotas.some(({ key }) => key !== 'connection_creation_rate');
  }

  isKey(key: string): key is QuotaKey {
    return Object.hasOwn(this.tables, key);
  }

  all(): QuotaWithStats[] {
    return Object.values(this.tables).flatMap((table) => [...table.quotas()]);
  }
}
