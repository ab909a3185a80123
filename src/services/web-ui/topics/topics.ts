import { RETENTION_CONFIGS, retentionOf, retentionText } from '../../../admin/inspect/overview/topics.ts';
import { planTopicDeletion } from '../../../admin/operations/delete-topics.ts';
import { planTopicPurge } from '../../../admin/operations/empty-topics.ts';
import type { AdminContext, ChangePlan, PlanItem } from '../../../admin/operations/outcome.ts';
import { ConfigResourceType, describeConfigs } from '../../../client/admin/configs.ts';
import { listTopics } from '../../../client/admin/topics/list-topics.ts';
import type { Route, RouteRequest } from '../../../http/route.ts';
import { runAdminChange, singleItemResult } from '../changes.ts';
import type { RouteFactory, WebUiContext } from '../context.ts';
import type { TopicRetentions } from './api.ts';
import { planConfigs, planNewTopic, planPartitions } from './changes.ts';
import { readPositions } from './positions.ts';
import { streamTopicDetail } from './topic-detail.ts';
import { TopicFeed } from './topic-feed.ts';
import { TopicGroups } from './topic-groups.ts';

async function readRetentions(context: WebUiContext): Promise<TopicRetentions> {
  const [client, { onTopic }] = await Promise.all([context.admin(), context.permissions()]);
  const resources = (await listTopics(client, { listInternal: true }))
    .filter(({ name }) => onTopic('DESCRIBE_CONFIGS', name))
    .map(({ name }) => ({ type: ConfigResourceType.TOPIC, name }));
  const described = await describeConfigs(client, resources, { names: RETENTION_CONFIGS });
  return described.flatMap(({ resource, entries, error }) =>
    error === undefined ? [[resource.name, retentionText(retentionOf(entries))] as const] : [],
  );
}

/** The routes of the Topics screen: the live list, one topic, and all changes. */
export const topicRoutes: RouteFactory = (context) => {
  const topicGroups = new TopicGroups(context);
  const feed = new TopicFeed(context, topicGroups);
  const nameOf = ({ params }: RouteRequest): string => params['topic'] ?? '';
  /** A route that applies a change and responds when it has completed. */
  const changeRoute = (
    method: Route['method'],
    path: string,
    plan: (adminContext: AdminContext, request: RouteRequest) => Promise<ChangePlan<PlanItem>>,
  ): Route => ({
    method,
    path,
    handle: (request) =>
      runAdminChange(context, context.controllerClient(), async (adminContext) =>
        singleItemResult(await (await plan(adminContext, request)).apply()),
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
    { method: 'GET', path: '/_/topics/live', handle: () => ({ events: feed.subscribe }) },
    {
      method: 'GET',
      path: '/_/topics/:topic/live',
      handle: (request) => ({ events: (stream) => streamTopicDetail(context, topicGroups, nameOf(request), stream) }),
    },
    {
      method: 'GET',
      path: '/_/topics/:topic/positions',
      handle: async (request) => {
        const groupFilter = request.query.get('group') ?? '';
        const groupIds = groupFilter === '' ? ((await topicGroups.get()).get(nameOf(request)) ?? []) : [groupFilter];
        return { json: await readPositions(context, nameOf(request), groupIds) };
      },
    },
    changeRoute('POST', '/_/topics', async (adminContext, request) => planNewTopic(adminContext, await request.json())),
    changeRoute('PUT', '/_/topics/:topic/configs', async (adminContext, request) =>
      planConfigs(adminContext, nameOf(request), await request.json()),
    ),
    changeRoute('POST', '/_/topics/:topic/partitions', async (adminContext, request) =>
      planPartitions(adminContext, nameOf(request), await request.json()),
    ),
    changeRoute('POST', '/_/topics/:topic/empty', (adminContext, request) =>
      planTopicPurge(adminContext, [nameOf(request)]),
    ),
    changeRoute('DELETE', '/_/topics/:topic', (adminContext, request) =>
      planTopicDeletion(adminContext, [nameOf(request)]),
    ),
  ];
};
