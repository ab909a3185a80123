/** Plans what the commands of the services create once the brokers run. */
import { shellWord } from '../../../common/base/system/shell-word.ts';
import { hintText, type Message } from '../../../common/base/text/hint.ts';
import type { ComposeFile } from '../project/file.ts';
import type { ComposeService } from '../project/service.ts';
import { activeServices, servicesNotRun } from './classify-services.ts';
import { effectsOfCommand, type InitContext, type InitResult, initContextOf } from './init-script.ts';
import type { ComposePlan, ServiceAddress } from './plan.ts';
import type { DeclaredConfigs, DeclaredGrant, DeclaredTopic } from './topics.ts';

type TopicStep = (topicsAt: InitContext['topicsAt']) => Promise<Pick<InitPlan, 'topics' | 'configs' | 'warnings'>>;

/** It includes the topics, grants and notices of the {@link ComposePlan}. */
export interface InitPlan {
  /** The topics for empty clusters. */
  readonly topics: readonly DeclaredTopic[];
  /** Configs to set when the topics exist. */
  readonly configs: readonly DeclaredConfigs[];
  /** The topics and configs of each service for the running clusters. A script that asks for their topics runs again. */
  readonly topicSteps: readonly TopicStep[];
  /** Users, ACLs and quotas to create. */
  readonly grants: readonly DeclaredGrant[];
  /** The names of the services all of whose grants are known. */
  readonly grantServices: readonly string[];
  /** Messages about skipped commands, and about what scripts lack. */
  readonly warnings: readonly Message[];
  /** The names of the services that are not run. */
  readonly skippedServices: readonly string[];
  /** Messages about services that are not run and settings without effect. */
  readonly notices: readonly Message[];
}

function scriptWarnings({ service, skipped, warnings }: InitResult, brokers: readonly ComposeService[]): Message[] {
  const hint = hintText`to run a tool, use: [[ottla compose exec ${shellWord(brokers[0]?.name ?? 'SERVICE')} TOOL ...]]`;
  return [...warnings, ...(skipped.length > 0 ? [hintText`skipped: ${skipped.join(', ')}; ${hint}`] : [])].map(
    (text) => hintText`${service.name}: ${text}`,
  );
}

function topicStepOf(planned: InitResult, brokers: readonly ComposeService[], context: InitContext): TopicStep {
  return async (topicsAt) => {
    const answers = [];
    for (const address of planned.listedAt) answers.push(...(await topicsAt(address)));
    const result =
      answers.length > 0
        ? await effectsOfCommand(planned.service, { ...context, topicsAt, checkInterrupt: undefined })
        : planned;
    return { ...result, warnings: scriptWarnings(result, brokers) };
  };
}

/** Runs the init scripts. Nothing is changed yet. Throws ClusterError for a script that cannot be read. */
export async function planInit(
  file: ComposeFile,
  plan: ComposePlan,
  checkInterrupt?: InitContext['checkInterrupt'],
  storedAddresses?: Readonly<Record<string, ServiceAddress>>,
): Promise<InitPlan> {
  const planned = Object.fromEntries(plan.clusters.flatMap(({ addresses }) => Object.entries(addresses)));
  const context = initContextOf(file, checkInterrupt, { ...storedAddresses, ...planned });
  const brokers = activeServices(file, 'broker');
  const results: InitResult[] = [];
  for (const service of [...brokers, ...activeServices(file, 'command')])
    results.push(await effectsOfCommand(service, context));
  const { skippedServices, notices } = servicesNotRun(file, results.slice(brokers.length));
  return {
    topics: [plan, ...results].flatMap(({ topics }) => topics),
    configs: results.flatMap(({ configs }) => configs),
    topicSteps: [
      async () => ({ topics: plan.topics, configs: [], warnings: [] }),
      ...results.map((result) => topicStepOf(result, brokers, context)),
    ],
    grants: [plan, ...results].flatMap(({ grants }) => grants),
    grantServices: results.flatMap(({ service, isComplete }) => (isComplete ? service.name : [])),
    warnings: results.flatMap((result) => scriptWarnings(result, brokers)),
    skippedServices,
    notices: [...notices, ...plan.notices],
  };
}
