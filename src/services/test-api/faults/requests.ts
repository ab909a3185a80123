import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { RecordedRequest, RequestFilter, RequestReport } from '../../../server/broker/faults/types.ts';
import type { TestApiSession } from '../session.ts';
import { runningBrokers } from './faults.ts';

const HINT = 'Give last for the newest ones, or count with a fault that has no action';

/** The recorded requests of all brokers, oldest first. Throws KafkaError INVALID_REQUEST rather than return too few. */
export async function recordedRequests(session: TestApiSession, filter: RequestFilter): Promise<RecordedRequest[]> {
  const reports = await Promise.all(runningBrokers(session).map(({ operations }) => operations.requests(filter)));
  const gap = filter.last === undefined ? describeGap(reports, filter) : undefined;
  if (gap !== undefined) throw new KafkaError('INVALID_REQUEST', `the list would be incomplete: ${gap}. ${HINT}`);
  const requests = reports.flatMap((report) => report.requests).sort((a, b) => a.timestamp - b.timestamp);
  return requests.slice(-(filter.last ?? requests.length));
}

/** Describes which requests that may match the filter are missing; undefined when none are. */
function describeGap(reports: readonly RequestReport[], filter: RequestFilter): string | undefined {
  const matchesNode = (node: number): boolean => node === (filter.node ?? node);
  for (const { node, truncatedApis, wasRestarted, receivers } of reports) {
    const absent = receivers.find((id) => matchesNode(id) && reports.every((report) => report.node !== id));
    if (absent !== undefined) return `broker ${absent} is unreachable, and only it has its recorded requests`;
    if (!matchesNode(node)) continue;
    if (wasRestarted) return `broker ${node} was restarted since the last clear, and has lost its requests`;
    if (truncatedApis.length > 0)
      return `broker ${node} could not retain all ${truncatedApis.join(' and ')} requests since the last clear; other APIs are complete`;
  }
  return undefined;
}
