import { describeCluster } from '../../../client/admin/cluster/cluster.ts';
import { parseHostPort } from '../../../client/connections/bootstrap.ts';
import type { KafkaClient } from '../../../client/index.ts';
import type { Finding } from '../../../doctor/types.ts';
import { askPage, type OtherPage, routeOf } from '../../../http/client.ts';
import type { Diagnosis } from '../../../page/api.ts';
import { EXEC_CLUSTER_VARIABLE, runningNodes } from '../../shared/local-nodes/running-nodes.ts';
import type { ToolIo } from '../../shared/tool.ts';

export const CLIENTS_NOT_EXAMINED = 'clients-not-examined';
const PATIENCE_MS = 10_000;
/** A broker knows its own groups at once. A frozen one must not hold up the tool that only adds a sentence to its table. */
const GROUP_PATIENCE_MS = 1000;

/**
 * The diagnoses of ottla's brokers themselves, which know their clients. Only nodes that run on this machine are asked, because
 * another Kafka would log an error about the HTTP request. Undefined when there are none.
 * @param groupId a group, when only the findings about it are needed
 */
export async function insideFindings(
  client: KafkaClient,
  io: ToolIo,
  groupId?: string,
): Promise<Diagnosis | undefined> {
  const pages = await localBrokers(client, io);
  const [path, timeoutMs] =
    groupId === undefined
      ? ['/_/doctor?now&own', PATIENCE_MS]
      : [`/_/doctor/groups/${encodeURIComponent(groupId)}`, GROUP_PATIENCE_MS];
  const answers = await Promise.all(pages.map((page) => askPage(page, path, timeoutMs)));
  const diagnoses = answers.map(({ json }) => json).filter(isDiagnosis);
  const refused = answers.find(({ status, refusal }) => [401, 403, 429].includes(status) && refusal !== 'restricted');
  // The broker's own text for a user who is no super user is for a person in a browser.
  const reason = refused?.refusal === 'not-super-user' ? 'only the users in super.users may see them' : refused?.error;
  if (refused !== undefined) diagnoses.push({ findings: [notExamined(reason ?? '')], checked: [] });
  else if (groupId === undefined && answers.length > 0 && diagnoses.length === 0)
    diagnoses.push({ findings: [notExamined('no broker answers by HTTP; --no-page switches that off')], checked: [] });
  if (diagnoses.length === 0) return undefined;
  return {
    findings: diagnoses.flatMap(({ findings }) => findings),
    checked: diagnoses[0]?.checked.filter((state) => diagnoses.every(({ checked }) => checked.includes(state))) ?? [],
  };
}

function notExamined(reason: string): Finding {
  return {
    rule: CLIENTS_NOT_EXAMINED,
    severity: 'warning',
    about: {},
    sentence: 'A broker has refused to tell the troubles of its clients, so the doctor has not examined them.',
    evidence: [reason],
    command: null,
  };
}

/** The pages of the cluster's brokers that ottla runs on this machine, with the TLS and the login of the client. */
export async function localBrokers(client: KafkaClient, io: ToolIo): Promise<OtherPage[]> {
  const { clusterId, nodes } = await describeCluster(client);
  // The nodes of `ottla exec` leave no notes, so that the tools of other terminals do not take them.
  const running =
    io.env[EXEC_CLUSTER_VARIABLE] === clusterId
      ? nodes.map(({ id, host, port }) => ({ nodeId: id, bootstrapServers: `${host}:${port}` }))
      : runningNodes(io.env).filter((node) => node.clusterId === clusterId && node.roles.includes('broker'));
  if (running.length === 0) return [];
  const route = await routeOf(client);
  return running.flatMap(({ nodeId, bootstrapServers }) => {
    // Credentials go only to the listener that the client uses.
    const isPlain = client.config.securityProtocol === 'PLAINTEXT';
    const address = isPlain ? parseHostPort(bootstrapServers) : nodes.find(({ id }) => id === nodeId);
    return address === undefined
      ? []
      : [{ address, route, clock: io.clock, javaOptions: client.environment.javaOptions }];
  });
}

function isDiagnosis(answer: unknown): answer is Diagnosis {
  const { findings, checked } = (answer ?? {}) as Partial<Diagnosis>;
  return Array.isArray(findings) && Array.isArray(checked);
}
