import { closestName, sameName } from '../../../base/text/closest.ts';
import { safeLine } from '../../../base/text/escape.ts';
import { commonDefinitions } from '../../../client/client-config.ts';
import { fetcherDefinitions } from '../../../client/consumer/fetcher-config.ts';
import { groupDefinitions } from '../../../client/consumer/group/group-config.ts';
import { producerDefinitions } from '../../../client/producer/config.ts';
import type { SettingsLayer } from '../../../security/client-settings/layers.ts';
import { mergeLayers, placeOf } from '../../../security/client-settings/merging.ts';
import { OTHER_NAMES, PARTS } from '../../../security/client-settings/spellings.ts';

export type ClientUse = 'admin' | 'producer' | 'consumer' | 'group';

const TABLES = { admin: {}, producer: producerDefinitions, consumer: fetcherDefinitions, group: groupDefinitions };

/** One sentence for each setting that has no effect. It never has a value. */
export function remarksOn(layers: readonly SettingsLayer[], uses: readonly ClientUse[]): string[] {
  const namesOf = (tables: readonly object[]) => [commonDefinitions, ...tables].flatMap((table) => Object.keys(table));
  const [all, used] = [namesOf(Object.values(TABLES)), namesOf(uses.map((use) => TABLES[use]))];
  return [...mergeLayers(layers).settings.values()].flatMap((setting) => {
    const name = PARTS.get(setting.name) ?? setting.name;
    if (name.startsWith('ottla.') || (setting.layer.isShared ? all : used).includes(name)) return [];
    if (all.includes(name)) return safeLine(`${placeOf(setting)} has no effect on this command`);
    const nearest = sameName(name, [...all, ...OTHER_NAMES]) ?? closestName(name, [...all, ...OTHER_NAMES]);
    return safeLine(`${placeOf(setting)} has no effect${nearest === undefined ? '' : `; did you mean ${nearest}?`}`);
  });
}
