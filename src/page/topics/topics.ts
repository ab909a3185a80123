import { listTopics } from '../../client/admin/topics/list-topics.ts';
import type { Answer, Route, RouteRequest } from '../../http/answer.ts';
import type { PagePart } from '../context.ts';
import { addPartitions, changeConfigs, createTopic, deleteTopic, emptyTopic } from './changes.ts';
import { readPositions } from './positions.ts';
import { TopicReaders } from './readers.ts';
import { followTopic } from './topic-detail.ts';
import { TopicFeed } from './topic-feed.ts';

/** The screen Topics: a live list, a live view of one topic, and all changes. */
export const topics: PagePart = (context) => {
  const readers = new TopicReaders(context);
  const feed = new TopicFeed(context, readers);
  const nameOf = ({ params }: RouteRequest): string => params['topic'] ?? '';
  /** A route that changes something and answers when it is done. */
  const change = (
    method: Route['method'],
    path: string,
    run: (client: Awaited<ReturnType<typeof context.admin>>, request: RouteRequest) => Promise<void>,
  ): Route => ({
    method,
    path,
    handle: async (request): Promise<Answer> => {
      await run(await context.controller(), request);
      return { json: {} };
    },
  });
  return [
    {
      method: 'GET',
      path: '/_/topics',
      handle: async () => ({
        json: (await listTopics(await context.admin(), { listInternal: true })).map(({ name }) => name),
      }),
    },
    { method: 'GET', path: '/_/topics/live', handle: () => ({ events: feed.follow }) },
    {
      method: 'GET',
      path: '/_/topics/:topic/live',
      handle: (request) => ({ events: (stream) => followTopic(context, readers, nameOf(request), stream) }),
    },
    {
      method: 'GET',
      path: '/_/topics/:topic/positions',
      handle: async (request) => {
        const only = request.query.get('group') ?? '';
        const groupIds = only === '' ? ((await readers.known()).get(nameOf(request)) ?? []) : [only];
        return { json: await readPositions(context, nameOf(request), groupIds) };
      },
    },
    change('POST', '/_/topics', async (client, request) => createTopic(client, await request.json())),
    change('PUT', '/_/topics/:topic/configs', async (client, request) =>
      changeConfigs(client, nameOf(request), await request.json()),
    ),
    change('POST', '/_/topics/:topic/partitions', async (client, request) =>
      addPartitions(client, nameOf(request), await request.json()),
    ),
    change('POST', '/_/topics/:topic/empty', (client, request) => emptyTopic(client, nameOf(request))),
    change('DELETE', '/_/topics/:topic', (client, request) => deleteTopic(client, nameOf(request))),
  ];
};
