/**
 * The definitions of the broker-wide calls and `waitForGroup`. The implementations are separate, because the library
 * runs them without valibot.
 */
import * as v from 'valibot';
import { SKIP_CAUSES } from '../../admin/inspect/consumption-types.ts';
import { describeCluster } from '../../client/admin/cluster/cluster.ts';
import { packageVersion } from '../../common/base/package-version.ts';
import { defineCall } from './call.ts';
import { clear } from './clear.ts';
import { clientOptionsOf } from './client-options.ts';
import { booleanField, emptyResult, enumField, integerField, nameField, timeoutMs } from './fields.ts';
import { collectFindings, listRejections } from './findings.ts';
import { toGroupWaitJson } from './groups/status.ts';
import { waitForGroup } from './groups/wait.ts';

/**
 * A finding of the doctor, ottla's diagnostic checks. `sentence` is its message, and `about` the resources that it
 * concerns.
 */
const finding = v.object({
  rule: nameField('The name of the rule.'),
  severity: enumField('A note says that all is well.', ['problem', 'warning', 'note']),
  about: v.partial(
    v.object({ topic: v.string(), partition: v.number(), group: v.string(), client: v.string(), node: v.number() }),
  ),
  sentence: v.string(),
  evidence: v.array(v.string()),
  command: v.pipe(v.nullable(v.string()), v.description('A suggested command.')),
  commandPurpose: v.optional(v.pipe(v.string(), v.description('The purpose of the command, if there is one.'))),
});

const skippedRecords = v.object({
  topic: v.string(),
  partition: v.number(),
  offset: integerField('The first skipped offset.', 0, Number.MAX_SAFE_INTEGER),
  count: integerField('The number of records.', 1, Number.MAX_SAFE_INTEGER),
  cause: enumField('The cause: auto.offset.reset, a reset of the offsets, a seek, or a seed.', SKIP_CAUSES),
});

const settings = (description: string) => v.pipe(v.record(v.string(), v.string()), v.description(description));

export const BROKER_CALLS = {
  describe: defineCall({
    summary: 'Returns the address of the brokers and the id of their cluster.',
    method: 'GET',
    path: '',
    isDisruptive: false,
    fields: {},
    output: v.object({ version: v.string(), clusterId: v.nullable(v.string()), bootstrapServers: v.string() }),
    async run(session) {
      const { clusterId } = await session.withClient(describeCluster);
      return {
        version: packageVersion(),
        clusterId,
        bootstrapServers: session.target.connectionInfo().bootstrapServers,
      };
    },
  }),

  clientOptions: defineCall({
    summary: 'Returns the settings with which Kafka clients connect as the user of this request.',
    method: 'GET',
    path: '/client-options',
    isDisruptive: false,
    fields: {},
    output: v.object({
      kafkajs: v.pipe(v.unknown(), v.description('The argument of new Kafka(…).')),
      librdkafka: settings('For confluent-kafka, node-rdkafka and kcat.'),
      properties: settings("For Java clients and Kafka's tools."),
      ca: v.optional(nameField('The CA certificate, in PEM.')),
      caFile: v.optional(nameField('The file with the CA certificate.')),
    }),
    run: async ({ target }) => clientOptionsOf(target),
  }),

  waitForGroup: defineCall({
    summary: 'Waits until a consumer, share or streams group has the expected number of members, or the expected lag.',
    method: 'GET',
    path: '/groups/:group',
    isDisruptive: false,
    fields: {
      group: nameField('The id of the group.'),
      members: v.optional(
        integerField('The exact number of members. The default is one or more; any number with lag.'),
      ),
      lag: v.optional(integerField('The maximum consumer lag.', 0, Number.MAX_SAFE_INTEGER)),
      timeoutMs,
    },
    output: v.object({
      state: nameField("The state by Kafka's name."),
      members: integerField('The number of members.'),
      skipped: v.optional(
        v.pipe(
          v.array(skippedRecords),
          v.description(
            'With lag: the records that the group skipped without consuming them. Missing when there are none.',
          ),
        ),
      ),
    }),
    async run(session, { group, members, lag, timeoutMs }) {
      const expected = { ...(members !== undefined && { members }), ...(lag !== undefined && { lag }) };
      return toGroupWaitJson(await waitForGroup(session, group, expected, timeoutMs));
    },
  }),

  clear: defineCall({
    summary: 'Removes all records, faults and groups without members, and aborts open transactions. Topics stay.',
    method: 'POST',
    path: '/clear',
    isDisruptive: true,
    fields: {
      schemas: v.optional(booleanField('Also removes the schemas of the registry.'), false),
      reseed: v.optional(booleanField('Writes the remembered seeds again afterwards.'), false),
    },
    output: emptyResult,
    run: (session, options) => clear(session, options).then(() => ({})),
  }),

  // The authentication, TLS and authorization failures of clients.
  refusals: defineCall({
    summary: 'Returns a message for each client that failed authentication, the TLS handshake or authorization.',
    method: 'GET',
    path: '/refusals',
    isDisruptive: false,
    fields: {},
    output: v.object({ refusals: v.array(v.string()) }),
    run: async (session) => ({ refusals: await listRejections(session) }),
  }),

  doctor: defineCall({
    summary: 'Returns the findings of the doctor, which explain why a client or group is stalled.',
    method: 'GET',
    path: '/doctor',
    isDisruptive: false,
    fields: {},
    output: v.object({ findings: v.array(finding) }),
    run: async (session) => ({
      findings: (await collectFindings(session)).map((it) => ({ ...it, evidence: [...it.evidence] })),
    }),
  }),
};
