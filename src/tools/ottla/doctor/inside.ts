import type { KafkaClient } from '../../../client/index.ts';
import type { Diagnosis, Finding } from '../../../doctor/types.ts';
import { getJson } from '../../../http/client.ts';
import { localBrokers } from '../../shared/local-nodes/local-pages.ts';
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
  const answers = await Promise.all(pages.map((page) => getJson(page, path, timeoutMs)));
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

function isDiagnosis(answer: unknown): answer is Diagnosis {
  const { findings, checked } = (answer ?? {}) as Partial<Diagnosis>;
  return Array.isArray(findings) && Array.isArray(checked);
}
