import { shellWord } from '../../../base/system/shell-word.ts';
import { kindOf } from '../container/images.ts';
import type { ComposeFile } from '../project/file.ts';
import { isActive } from '../project/problems.ts';
import type { ComposeService } from '../project/service.ts';
import type { CommandResults } from './topics.ts';

/** The services of a file by kind, and a warning for each kind that is not run. */
export interface SortedServices {
  readonly brokers: readonly ComposeService[];
  /** The services that run one of Kafka's commands and then end. */
  readonly commands: readonly ComposeService[];
  /** Schema registries; brokers serve them. */
  readonly registries: readonly ComposeService[];
  /** The names of the services that ottla cannot run. */
  readonly notRun: readonly string[];
  readonly remarks: readonly string[];
}

/** `effectsOf` finds the topics and configs that a service's command creates. */
export function sortServices(
  file: ComposeFile,
  resultsOf: (service: ComposeService) => CommandResults,
): SortedServices {
  const wanted = file.services.filter((service) => isActive(service, file.activeProfiles) && service.scale !== 0);
  const inactive = file.services.filter((service) => !isActive(service, file.activeProfiles));
  const ofKind = (kind: string) => wanted.filter((service) => kindOf(service) === kind);
  const commands = ofKind('command');
  const unclear = commands.filter((service) => resultsOf(service).isUnclear);
  const withoutResults = commands.filter((service) => {
    const { topics, configs, grants, isUnclear } = resultsOf(service);
    return topics.length + configs.length + grants.length === 0 && !isUnclear;
  });
  const remarks: string[] = [];
  const others = [...ofKind('other'), ...withoutResults];
  if (others.length > 0) remarks.push(`not run, because ottla runs only Kafka brokers: ${namesOf(others)}`);
  if (unclear.length > 0) {
    remarks.push(
      `some topics were not created, because their names are known only when the script runs: ${namesOf(unclear)}; ` +
        'create them with: ottla topics create NAME',
    );
  }
  const inactiveBrokers = inactive.filter((service) => kindOf(service) === 'broker');
  if (inactiveBrokers.length > 0) {
    const profiles = [...new Set(inactiveBrokers.flatMap((service) => service.profiles))]
      .map((name) => shellWord(name))
      .join(', ');
    remarks.push(`not run, because their profiles are not active: ${namesOf(inactiveBrokers)} (--profile ${profiles})`);
  }
  return {
    brokers: ofKind('broker'),
    commands,
    registries: ofKind('registry'),
    notRun: others.map(({ name }) => name),
    remarks,
  };
}

const namesOf = (services: readonly ComposeService[]): string => services.map(({ name }) => name).join(', ');
