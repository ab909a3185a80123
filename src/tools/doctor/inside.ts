import { describeCluster } from '../../client/admin/cluster.ts';
import type { KafkaClient } from '../../client/index.ts';
import type { Diagnosis } from '../../page/api.ts';
import { askPage } from '../../page/http/ask-page.ts';
import { runningNodes } from '../shared/admin/running-nodes.ts';
import type { ToolIo } from '../shared/tool.ts';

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
  const addresses = await localBrokers(client, io);
  const [path, timeoutMs] =
    groupId === undefined
      ? ['/_/doctor?now', PATIENCE_MS]
      : [`/_/doctor/groups/${encodeURIComponent(groupId)}`, GROUP_PATIENCE_MS];
  const answers = await Promise.all(addresses.map((address) => askPage(address, path, timeoutMs)));
  const diagnoses = answers.filter(isDiagnosis);
  if (diagnoses.length === 0) return undefined;
  return {
    findings: diagnoses.flatMap(({ findings }) => findings),
    checked: diagnoses[0]?.checked.filter((state) => diagnoses.every(({ checked }) => checked.includes(state))) ?? [],
  };
}

/** The addresses of the cluster's brokers that ottla runs on this machine. */
export async function localBrokers(client: KafkaClient, io: ToolIo): Promise<string[]> {
  const { clusterId } = await describeCluster(client);
  const nodes = runningNodes(io.env).filter((node) => node.clusterId === clusterId && node.roles.includes('broker'));
  return nodes.map(({ bootstrapServers }) => bootstrapServers);
}

function isDiagnosis(answer: unknown): answer is Diagnosis {
  const { findings, checked } = (answer ?? {}) as Partial<Diagnosis>;
  return Array.isArray(findings) && Array.isArray(checked);
}
