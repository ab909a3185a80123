import { shellWord } from '../../../common/base/system/shell-word.ts';
import { hintText, type Message } from '../../../common/base/text/hint.ts';
import type { ComposeFile } from '../project/file.ts';
import { type ServiceKind, serviceKindOf } from '../project/images.ts';
import { isActive } from '../project/problems.ts';
import type { ComposeService } from '../project/service.ts';
import type { InitResult } from './init-script.ts';

export function activeServices(file: ComposeFile, kind: ServiceKind): ComposeService[] {
  return file.services.filter(
    (service) => isActive(service, file.activeProfiles) && service.scale !== 0 && serviceKindOf(service) === kind,
  );
}

/** The names of the services that ottla cannot run, and a notice for each reason. `commands` has the results of the init containers. */
export function servicesNotRun(
  file: ComposeFile,
  commands: readonly InitResult[],
): { skippedServices: string[]; notices: Message[] } {
  const inactive = file.services.filter((service) => !isActive(service, file.activeProfiles));
  const withDynamicValues = commands.flatMap(({ service, hasDynamicValues }) => (hasDynamicValues ? service : []));
  const withoutEffects = commands.flatMap(({ service, topics, configs, grants, hasDynamicValues, listedAt }) =>
    topics.length + configs.length + grants.length + listedAt.size === 0 && !hasDynamicValues ? service : [],
  );
  const notices: Message[] = [];
  const others = [...activeServices(file, 'other'), ...withoutEffects];
  if (others.length > 0) notices.push(`not run, because ottla runs only Kafka brokers: ${namesOf(others)}`);
  if (withDynamicValues.length > 0) {
    notices.push(
      hintText`some topics were not created, because they need values that ottla cannot provide: ${namesOf(withDynamicValues)}; create them with: [[ottla topics create NAME]]`,
    );
  }
  const inactiveBrokers = inactive.filter((service) => serviceKindOf(service) === 'broker');
  if (inactiveBrokers.length > 0) {
    const profiles = [...new Set(inactiveBrokers.flatMap((service) => service.profiles))]
      .map((name) => shellWord(name))
      .join(', ');
    notices.push(`not run, because their profiles are not active: ${namesOf(inactiveBrokers)} (--profile ${profiles})`);
  }
  return { skippedServices: others.map(({ name }) => name), notices };
}

const namesOf = (services: readonly ComposeService[]): string => services.map(({ name }) => name).join(', ');
