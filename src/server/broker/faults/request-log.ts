import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { apiHasResource } from '../../../common/protocol/request-resources.ts';
import { type ClientRequest, matchesRequest } from './client-request.ts';
import type { RecordedRequest, RequestFilter, RequestReport } from './types.ts';

/** The memory for all requests: about 50,000 with one partition each. */
const MAX_BYTES = 16 * 1024 * 1024;
/** Estimated V8 object sizes, excluding strings. */
const REQUEST_BYTES = 220;
const RESOURCE_BYTES = 80;

interface Entry {
  readonly sequence: number;
  readonly timestamp: number;
  readonly request: ClientRequest;
  readonly faults: readonly number[];
}

/** The requests of one API, oldest first. */
class ApiLog {
  readonly entries: Entry[] = [];
  sizeBytes = 0;
  isTruncated = false;
}

function sizeOf({ clientId, resources }: ClientRequest): number {
  let sizeBytes = REQUEST_BYTES + clientId.length;
  for (const { group, transactionalId, topic } of resources)
    sizeBytes += RESOURCE_BYTES + (group?.length ?? 0) + (transactionalId?.length ?? 0) + (topic?.length ?? 0);
  return sizeBytes;
}

/**
 * The requests that clients have sent to one broker. When it is full, the oldest requests of the API that uses the most
 * memory are evicted, so idle fetches and heartbeats do not evict commits.
 */
export class RequestLog {
  readonly #nodeId: number;
  readonly #byApi = new Map<string, ApiLog>();
  #sizeBytes = 0;
  #count = 0;

  constructor(nodeId: number) {
    this.#nodeId = nodeId;
  }

  add(request: ClientRequest, timestamp: number, faults: readonly number[]): void {
    const log = getOrInsert(this.#byApi, request.api, () => new ApiLog());
    const sizeBytes = sizeOf(request);
    log.entries.push({ sequence: this.#count++, timestamp, request, faults });
    log.sizeBytes += sizeBytes;
    this.#sizeBytes += sizeBytes;
    while (this.#sizeBytes > MAX_BYTES) this.#truncateLargest();
  }

  #truncateLargest(): void {
    const log = [...this.#byApi.values()].reduce((a, b) => (b.sizeBytes > a.sizeBytes ? b : a));
    const dropped = log.entries.splice(0, Math.ceil(log.entries.length / 4));
    const sizeBytes = dropped.reduce((sum, { request }) => sum + sizeOf(request), 0);
    log.sizeBytes -= sizeBytes;
    log.isTruncated = true;
    this.#sizeBytes -= sizeBytes;
  }

  clear(): void {
    this.#byApi.clear();
    this.#sizeBytes = 0;
  }

  find(filter: RequestFilter): Pick<RequestReport, 'requests' | 'truncatedApis'> {
    const logs = [...this.#byApi].filter(([api]) => mayMatch(api, filter));
    const entries = logs
      .flatMap(([, log]) => log.entries.filter(({ request }) => matchesRequest(filter, request, this.#nodeId)))
      .sort((a, b) => a.sequence - b.sequence);
    return {
      requests: entries.slice(-(filter.last ?? entries.length)).map((entry) => this.#toRecordedRequest(entry)),
      truncatedApis: logs.flatMap(([api, { isTruncated }]) => (isTruncated ? api : [])),
    };
  }

  #toRecordedRequest({ timestamp, request: { resources, ...sender }, faults }: Entry): RecordedRequest {
    const groups = [...new Set(resources.flatMap(({ group }) => group ?? []))];
    const transactionalId = resources[0]?.transactionalId;
    return {
      timestamp,
      node: this.#nodeId,
      ...sender,
      group: groups[0] ?? null,
      groups,
      ...(transactionalId !== undefined && { transactionalId }),
      topics: [...new Set(resources.flatMap(({ topic }) => topic ?? []))],
      partitions: resources.flatMap(({ topic, partition, committedOffset }) =>
        topic === undefined || partition === undefined
          ? []
          : { topic, partition, ...(committedOffset !== undefined && { committedOffset }) },
      ),
      faults: [...faults],
    };
  }
}

/** False when no request of an API can match a filter. */
function mayMatch(api: string, { api: filterApi = api, topic, group, transactionalId }: RequestFilter): boolean {
  return (
    filterApi === api &&
    (topic === undefined || apiHasResource(api, 'topics')) &&
    (group === undefined || apiHasResource(api, 'groups')) &&
    (transactionalId === undefined || apiHasResource(api, 'transactions'))
  );
}
