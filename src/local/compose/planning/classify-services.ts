import { shellWord } from '../../../common/base/system/shell-word.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { serviceKindOf } from '../container/images.ts';
import type { ComposeFile } from '../project/file.ts';
import { isActive } from '../project/problems.ts';
import type { ComposeService } from '../project/service.ts';
import type { InitResult } from './init-script.ts';

/** The services of a file by kind, and a warning for each kind that is not run. */
export interface ClassifiedServices {
  readonly brokers: readonly ComposeService[];
  /** What the commands of the brokers create, and then those of the init containers. */
  readonly results: readonly InitResult[];
  /** Schema registries; brokers serve them. */
  readonly registries: readonly ComposeService[];
  /** The names of the services that ottla cannot run. */
  readonly skippedServices: readonly string[];
  readonly notices: readonly string[];
}

/** `effectsOf` finds the topics and configs that a service's command creates. */
export async function classifyServices(
  file: ComposeFile,
  effectsOf: (service: ComposeService) => Promise<InitResult>,
): Promise<ClassifiedServices> {
  const enabled = file.services.filter((service) => isActive(service, file.activeProfiles) && service.scale !== 0);
  const inactive = file.services.filter((service) => !isActive(service, file.activeProfiles));
  const ofKind = (kind: string) => enabled.filter((service) => serviceKindOf(service) === kind);
  const results = [];
  for (const service of [...ofKind('broker'), ...ofKind('command')]) results.push(await effectsOf(service));
  const commands = results.slice(ofKind('broker').length);
  const withDynamicValues = commands.flatMap(({ service, hasDynamicValues }) => (hasDynamicValues ? service : []));
  const withoutEffects = commands.flatMap(({ service, topics, configs, grants, hasDynamicValues }) =>
    topics.length + configs.length + grants.length === 0 && !hasDynamicValues ? service : [],
  );
  const notices: string[] = [];
  const others = [...ofKind('other'), ...withoutEffects];
  if (others.length > 0) notices.push(`not run, because ottla runs only Kafka brokers: ${namesOf(others)}`);
  if (withDynamicValues.length > 0) {
    notices.push(
      `some topics were not created, because they need values that ottla cannot provide: ${namesOf(withDynamicValues)}; ` +
        hintText`create them with: [[ottla topics create NAME]]`,
    );
  }
  const inactiveBrokers = inactive.filter((service) => serviceKindOf(service) === 'broker');
  if (inactiveBrokers.length > 0) {
    const profiles = [...new Set(inactiveBrokers.flatMap((service) => service.profiles))]
      .map((name) => shellWord(name))
      .join(', ');
    notices.push(`not run, because their profiles are not active: ${namesOf(inactiveBrokers)} (--profile ${profiles})`);
  }
  return {
    brokers: ofKind('broker'),
    results,
    registries: ofKind('registry'),
    skippedServices: others.map(({ name }) => name),
    notices,
  };
}

const namesOf = (services: readonly ComposeService[]): string => services.map(({ name }) => name).join(', ');
