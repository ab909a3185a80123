/** Checks the cross-references of a compose project, and decides which problems are fatal. */
import { similarName } from '../../../common/base/text/closest.ts';
import { ClusterError } from '../../cluster/layout.ts';
import { isVolumeName } from '../document/mounts.ts';
import type { ParseContext } from '../document/parse-context.ts';
import { booleanOf, isMap, mapOf, namesOf, textOf, type YamlMap } from '../document/yaml-values.ts';
import type { ComposeFile } from './file.ts';
import { serviceKindOf } from './images.ts';
import type { ComposeService } from './service.ts';

const MAX_SHOWN = 30;
/** The search for a misspelt name is quadratic in the number of services. */
const MAX_COMPARED_SERVICES = 200;

export function isActive({ profiles }: ComposeService, activeProfiles: readonly string[]): boolean {
  return profiles.length === 0 || activeProfiles.some((profile) => profile === '*' || profiles.includes(profile));
}

/** Reports references to undefined services, volumes and networks, and mutually exclusive keys. */
export function checkReferences(
  { services, document, activeProfiles }: Pick<ComposeFile, 'services' | 'document' | 'activeProfiles'>,
  context: ParseContext,
): void {
  const byName = new Map(services.map((service) => [service.name, service]));
  const contentOf = (name: string): YamlMap => mapOf(mapOf(document['services'])[name]);
  const hasImage = (name: string): boolean => ['image', 'build', 'provider'].some((key) => contentOf(name)[key]);
  const withImage = services.length > MAX_COMPARED_SERVICES ? [] : [...byName.keys()].filter(hasImage);
  const containers = new Map<string, string>();
  for (const service of services) {
    const { name, mounts, dependsOn, scale } = service;
    const content = contentOf(name);
    const report = (text: string): void =>
      context.report({ message: `${name}: ${text}`, service: name, needsActiveService: true });
    if (!hasImage(name)) {
      // An override file with a misspelt name would leave the real service without its settings.
      const suggestion = similarName(name, withImage);
      const intended = byName.get(suggestion ?? '');
      const hasSettings = Object.keys(service.environment).some((variable) => /^KAFKA_(?!CLUSTERS)/.test(variable));
      const losesSettings =
        hasSettings &&
        intended !== undefined &&
        serviceKindOf(intended) === 'broker' &&
        isActive(service, activeProfiles);
      if (losesSettings)
        context.report({ message: `${name} has no image; did you mean the service ${suggestion}?`, isFatal: true });
      else report('it has neither an image nor a build');
    }
    for (const { source } of mounts)
      if (isVolumeName(source) && !(source in mapOf(document['volumes'])))
        report(`the volume ${source} is not defined under volumes; a host directory is written ./${source}`);
    for (const network of namesOf(content['networks']))
      if (network !== 'default' && !(network in mapOf(document['networks'])))
        report(`the network ${network} is not defined under networks`);
    if (content['network_mode'] && namesOf(content['networks']).length > 0)
      report('it has both network_mode and networks');
    for (const other of dependsOn) {
      const needed = byName.get(other);
      const isRequired = booleanOf(mapOf(mapOf(content['depends_on'])[other])['required'], true);
      if (needed === undefined) report(`it depends on ${other}, which is not a service`);
      else if (isRequired && !isActive(needed, activeProfiles) && isActive(service, activeProfiles))
        report(`it depends on ${other}, whose profile is not active`);
    }
    const container = isActive(service, activeProfiles) ? textOf(content['container_name']) : '';
    if (containers.has(container)) report(`${containers.get(container)} has the same container_name`);
    if (container !== '') containers.set(container, name);
    if (!Number.isInteger(scale) || scale < 0) report('its scale is not a number of containers');
    else if (scale > 1 && container !== '') report('it has a container_name, but more than one container');
    else if (scale > 1 && serviceKindOf(service) === 'broker') report(`ottla runs one broker for it, not ${scale}`);
  }
  const cycle = findServiceBlockedByCycle(services.filter((service) => isActive(service, activeProfiles)));
  if (cycle !== undefined) context.report({ message: `depends_on has a cycle, starting at ${cycle}` });
  for (const section of ['volumes', 'networks', 'secrets', 'configs'])
    for (const [name, value] of Object.entries(mapOf(document[section])))
      if (isMap(mapOf(value)['external']))
        context.report({ message: `${section}.${name}: external.name is deprecated; use name and "external: true"` });
}

/** Sorts the services topologically by `depends_on`. Returns one that a cycle keeps from starting. */
function findServiceBlockedByCycle(services: readonly ComposeService[]): string | undefined {
  const dependents = new Map(services.map(({ name }): [string, string[]] => [name, []]));
  const pendingCounts = new Map<string, number>();
  for (const { name, dependsOn } of services)
    pendingCounts.set(name, dependsOn.filter((other) => dependents.get(other)?.push(name) !== undefined).length);
  const started = [...pendingCounts].flatMap(([name, count]) => (count === 0 ? [name] : []));
  for (const name of started) {
    for (const next of dependents.get(name) ?? []) {
      pendingCounts.set(next, (pendingCounts.get(next) ?? 0) - 1);
      if (pendingCounts.get(next) === 0) started.push(next);
    }
  }
  return [...pendingCounts].find(([, count]) => count > 0)?.[0];
}

function limitMessages(texts: readonly string[]): string[] {
  const unique = [...new Set(texts)];
  return unique.length > MAX_SHOWN ? [...unique.slice(0, MAX_SHOWN), `and ${unique.length - MAX_SHOWN} more`] : unique;
}

/** The fatal problems of a compose file, one per line of the message. */
export class ComposeError extends ClusterError {
  readonly lines: readonly string[];

  constructor(lines: readonly string[]) {
    super(lines.join('\n'));
    this.lines = lines;
  }
}

/** Returns the warnings about a file. Throws ComposeError when a problem would change a service that ottla runs. */
export function warningsOf({ services, problems, activeProfiles }: ComposeFile): string[] {
  const active = services.filter((service) => isActive(service, activeProfiles));
  const runnable = active.filter(
    (service) => service.scale !== 0 && !['other', 'zookeeper'].includes(serviceKindOf(service)),
  );
  const [activeNames, runnableNames] = [active, runnable].map((list) => new Set(list.map(({ name }) => name)));
  const fatal = problems.filter(
    ({ service, isFatal }) => isFatal && (service === undefined || runnableNames?.has(service)),
  );
  if (fatal.length > 0) throw new ComposeError(limitMessages(fatal.map(({ message }) => message)));
  const relevant = problems.filter(
    ({ service, needsActiveService }) => service === undefined || !needsActiveService || activeNames?.has(service),
  );
  return limitMessages(relevant.map(({ message }) => message));
}
