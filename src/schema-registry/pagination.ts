const PAGE_SIZE = 1000;

/** False for a list that is too short to have hit a usual limit, so that most lists cost one request. */
const mayBeTruncated = (list: readonly unknown[]): boolean => list.length >= 100;

/**
 * Completes a list whose first page came from `path`. Registries truncate lists silently, and some ignore `offset` or `limit`, so the
 * list ends with the first page that adds nothing.
 */
export async function fetchRemainingPages<T>(
  path: string,
  firstPage: readonly T[],
  get: (path: string) => Promise<readonly T[]>,
): Promise<T[]> {
  const items = new Map<string, T>();
  for (let page = firstPage; ;) {
    const sizeBefore = items.size;
    for (const item of page) items.set(JSON.stringify(item), item);
    if (items.size === sizeBefore) return [...items.values()];
    page = await get(`${path}${path.includes('?') ? '&' : '?'}offset=${items.size}&limit=${items.size + PAGE_SIZE}`);
  }
}

export async function fetchAllPages<T>(
  path: string,
  get: (path: string) => Promise<readonly T[]>,
): Promise<readonly T[]> {
  const firstPage = await get(path);
  return mayBeTruncated(firstPage) ? fetchRemainingPages(path, firstPage, get) : firstPage;
}
