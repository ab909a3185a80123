import type { RecordedRequest } from '../../../services/test-api/faults/types.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { option } from '../../framework/options/option.ts';
import {
  ALLOW_CONTROL_HELP,
  callTestApi,
  parsePositiveInt,
  requestFilters,
  TEST_API_READ,
} from '../test-api/options.ts';

function formatRequest(request: RecordedRequest): string {
  const { timestamp, node, api, version, clientId, user, groups, topics, partitions, faults } = request;
  const partitionTexts = partitions.map(
    ({ topic, partition, committedOffset }) =>
      `${topic}-${partition}${committedOffset === undefined ? '' : `@${committedOffset}`}`,
  );
  const lists = {
    user: user === 'ANONYMOUS' ? [] : [user],
    group: groups,
    transaction: [request.transactionalId ?? []].flat(),
    fault: faults,
  };
  return [
    `${new Date(timestamp).toISOString()} node=${node} ${api} v${version} client=${clientId}`,
    ...Object.entries(lists).flatMap(([name, values]) => (values.length === 0 ? [] : `${name}=${values.join()}`)),
    ...(partitionTexts.length > 0 ? partitionTexts : topics),
  ].join(' ');
}

export const command = defineCommand({
  ...TEST_API_READ,
  name: 'requests',
  summary: 'List the requests of clients since the last clear',
  description: ALLOW_CONTROL_HELP,
  options: () => [requestFilters(), option('-n, --last <n>', 'Only the newest n requests', parsePositiveInt)],
  examples: {
    'ottla requests --api OffsetCommit --group billing': 'List the offset commits of a group',
    'ottla requests --client-id billing --last 20': 'List the latest requests of a client',
  },
  async run(_args, filters, io) {
    const json = await callTestApi('requests', { ...filters }, io);
    return { json, text: json.requests.map(formatRequest) };
  },
});
