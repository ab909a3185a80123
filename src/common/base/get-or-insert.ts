/** Returns the value of a key. When the map has none, `make` creates it and the map keeps it. */
export function getOrInsert<K, V>(map: Map<K, V>, key: K, make: (key: K) => V): V {
  const existing = map.get(key);
  if (existing !== undefined) return existing;
  const created = make(key);
  map.set(key, created);
  return created;
}

/** Makes `key` the newest key of a bounded map. Beyond `maxSize`, it evicts the oldest entry and returns its value. */
export function setNewest<K, V>(map: Map<K, V>, key: K, value: V, maxSize: number): V | undefined {
  map.delete(key);
  map.set(key, value);
  const [oldest] = map.size > maxSize ? map : [];
  if (oldest !== undefined) map.delete(oldest[0]);
  return oldest?.[1];
}

/** Groups items by a key and keeps their order. Node 20 has no `Map.groupBy`. */
export function groupBy<T, K>(items: Iterable<T>, keyOf: (item: T) => K): Map<K, T[]> {
  const groups = new Map<K, T[]>();
  for (const item of items) getOrInsert(groups, keyOf(item), () => []).push(item);
  return groups;
}
