import { ConfigResourceType, describeConfigs } from '../../client/admin/configs.ts';
import { listTopics } from '../../client/admin/topics/list-topics.ts';
import type { Route, RouteRequest } from '../../http/answer.ts';
import { RETENTION_CONFIGS, retentionOf, retentionText } from '../../inspect/topic-overview.ts';
import { planTopicDeletion } from '../../operations/delete-topics.ts';
import { planEmptying } from '../../operations/empty-topics.ts';
import type { Plan, PlanItem, Site } from '../../operations/outcome.ts';
import { answerOfChange, onlyReport } from '../changes.ts';
import type { PageContext, PagePart } from '../context.ts';
import type { TopicRetentions } from './api.ts';
import { planConfigs, planNewTopic, planPartitions } from './changes.ts';
import { readPositions } from './positions.ts';
import { followTopic } from './topic-detail.ts';
import { TopicFeed } from './topic-feed.ts';
import { TopicGroups } from './topic-groups.ts';

async function readRetentions(context: PageContext): Promise<TopicRetentions> {
  const [client, { onTopic }] = await Promise.all([context.admin(), context.allowed()]);
  const resources = (await listTopics(client, { listInternal: true }))
    .filter(({ name }) => onTopic('DESCRIBE_CONFIGS', name))
    .map(({ name }) => ({ type: ConfigResourceType.TOPIC, name }));
  const described = await describeConfigs(client, resources, { names: RETENTION_CONFIGS });
  return described.flatMap(({ resource, entries, error }) =>
    error === undefined ? [[resource.name, retentionText(retentionOf(entries))] as const] : [],
  );
}

/** The routes of the Topics screen: the live list, one topic, and all changes. */
export const topics: PagePart = (context) => {
  const topicGroups = new TopicGroups(context);
  const feed = new TopicFeed(context, topicGroups);
  const nameOf = ({ params }: RouteRequest): string => params['topic'] ?? '';
  /** A route that applies a change and responds when it has completed. */
  const change = (
    method: Route['method'],
    path: string,
    plan: (site: Site, request: RouteRequest) => Promise<Plan<PlanItem>>,
  ): Route => ({
    method,
    path,
    handle: (request) =>
      answerOfChange(context, context.controller(), async (site) =>
        onlyReport(await (await plan(site, request)).apply()),
      ),
  });
  return [
    {
      method: 'GET',
      path: '/_/topics',
      handle: async () => ({
        json: (await listTopics(await context.admin(), { listInternal: true })).map(({ name }) => name),
      }),
    },
    { method: 'GET', path: '/_/topics/retention', handle: async () => ({ json: await readRetentions(context) }) },
    { method: 'GET', path: '/_/topics/live', handle: () => ({ events: feed.follow }) },
    {
      method: 'GET',
      path: '/_/topics/:topic/live',
      handle: (request) => ({ events: (stream) => followTopic(context, topicGroups, nameOf(request), stream) }),
    },
    {
      method: 'GET',
      path: '/_/topics/:topic/positions',
      handle: async (request) => {
        const only = request.query.get('group') ?? '';
        const groupIds = only === '' ? ((await topicGroups.known()).get(nameOf(request)) ?? []) : [only];
        return { json: await readPositions(context, nameOf(request), groupIds) };
      },
    },
    change('POST', '/_/topics', async (site, request) => planNewTopic(site, await request.json())),
    change('PUT', '/_/topics/:topic/configs', async (site, request) =>
      planConfigs(site, nameOf(request), await request.json()),
    ),
    change('POST', '/_/topics/:topic/partitions', async (site, request) =>
      planPartitions(site, nameOf(request), await request.json()),
    ),
    change('POST', '/_/topics/:topic/empty', (site, request) => planEmptying(site, [nameOf(request)])),
    change('DELETE', '/_/topics/:topic', (site, request) => planTopicDeletion(site, [nameOf(request)])),
  ];
};
