/** The regions about the broker's APIs and configs. */

import { BROKER_TABLE, LOCAL_BROKER_PROPERTIES } from '../../src/common/configs/config-tables.ts';
import { IGNORED_CONFIGS } from '../../src/common/configs/documentation/without-effect.ts';
import { LENIENCIES } from '../../src/common/configs/leniencies.ts';
import { quickGroupDefaults } from '../../src/common/configs/quick-groups.ts';
import { APIS_WITH_REMOVED_VERSIONS } from '../../src/common/protocol/removed-versions.ts';
import { QUICK_FAILOVER } from '../../src/local/cluster/spec/server-properties.ts';
import { ALL_HANDLERS } from '../../src/server/broker/handlers/all-handlers.ts';
import { code, table } from './markdown.ts';

function defaultsTable(properties: Iterable<readonly [string, string]>): string {
  const rows = [...properties].map(([name, value]) => {
    const kafka = BROKER_TABLE.get(name)?.defaultValue;
    return [code(name), code(value), typeof kafka === 'string' ? code(kafka) : 'none'];
  });
  return table(['config', 'ottla', 'Kafka'], rows);
}

function rangeText(min: number, max: number): string {
  return min === max ? String(min) : `${min}-${max}`;
}

export const BROKER_REGIONS = {
  apis: () =>
    table(
      ['key', 'API', 'versions', 'for old clients', 'listeners', 'forwarded to the active controller'],
      ALL_HANDLERS.toSorted((a, b) => a.apiKey - b.apiKey).map(({ apiKey, name, versions, listeners, forwarded }) => [
        String(apiKey),
        name,
        rangeText(versions.min, versions.max),
        APIS_WITH_REMOVED_VERSIONS.has(apiKey) ? rangeText(0, versions.min - 1) : '',
        listeners.join(', '),
        forwarded ? 'yes' : '',
      ]),
    ),
  'broker-defaults': () => defaultsTable(LOCAL_BROKER_PROPERTIES),
  'cluster-defaults': () => defaultsTable(Object.entries(QUICK_FAILOVER)),
  'test-broker-defaults': () => defaultsTable(quickGroupDefaults(new Map())),
  leniencies: () =>
    table(
      ['id', 'ottla', 'Kafka, and ottla with `--like-kafka`', 'what can fail on Kafka'],
      Object.entries(LENIENCIES).map(([id, { here, kafka, affectedClients }]) => [
        code(id),
        here,
        kafka,
        affectedClients,
      ]),
    ),
  'configs-without-effect': () =>
    table(
      ['configs', 'reason'],
      IGNORED_CONFIGS.map(([patterns, reason]) => [patterns.split(' ').map(code).join(', '), reason]),
    ),
};
