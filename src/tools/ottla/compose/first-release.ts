/**
 * Recognizes compose projects created by version 0.1.0, which stored a project under its name alone, with its services
 * but without its directory. Only the services can therefore match such data to a compose file.
 */
import { basename } from 'node:path';
import { imageName } from '../../../cluster/compose/container/images.ts';
import type { ComposeFile } from '../../../cluster/compose/project/file.ts';
import type { ComposeService } from '../../../cluster/compose/project/service.ts';

type NotedService = Pick<ComposeService, 'name' | 'image' | 'environment' | 'ports'>;

function notedServices(noted: unknown): readonly NotedService[] {
  return Array.isArray(noted) ? noted : [];
}

/** The project name as version 0.1.0 derived it: ignoring COMPOSE_PROJECT_NAME, and keeping a leading `_` or `-`. */
export function plainProjectName({ document: { name }, folder }: ComposeFile): string {
  return (typeof name === 'string' ? name : basename(folder)).toLowerCase().replaceAll(/[^a-z0-9_-]/g, '') || 'compose';
}

/** True when the file has not changed. */
export function areSameServices(noted: unknown, services: readonly ComposeService[]): boolean {
  const mainFields = (list: readonly NotedService[]): string =>
    JSON.stringify(list.map(({ name, image, environment, ports }) => [name, image, environment, ports]));
  return mainFields(notedServices(noted)) === mainFields(services);
}

/**
 * True when the file still has one of the stored brokers. Many projects call their broker `kafka`, so the name is not
 * enough: the service must also publish one of the same ports, or have the same image and settings.
 */
export function hasSameBroker(
  noted: unknown,
  brokerNames: readonly string[],
  services: readonly ComposeService[],
): boolean {
  return notedServices(noted).some((before) => {
    const now = services.find(({ name }) => name === before.name);
    if (now === undefined || !brokerNames.includes(now.name)) return false;
    const [portsBefore, portsNow] = [hostPorts(before), hostPorts(now)];
    if (portsBefore.some((port) => portsNow.includes(port))) return true;
    if (imageName(before.image) !== imageName(now.image)) return false;
    const hasNoPorts = portsBefore.length === 0 && portsNow.length === 0;
    return hasNoPorts || settingsOf(before) === settingsOf(now);
  });
}

function hostPorts({ ports }: NotedService): number[] {
  return ports.map(({ host }) => host).filter((port) => port !== 0);
}

/** The variables of a service without its published ports, which listeners repeat. */
function settingsOf(service: NotedService): string {
  const ports = hostPorts(service);
  const text = JSON.stringify(Object.entries(service.environment).sort());
  return text.replaceAll(/:(\d+)/g, (address, port) => (ports.includes(Number(port)) ? ':' : address));
}
