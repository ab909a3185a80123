/**
 * Recognizes compose projects created by version 0.1.0, which stored a project under its name alone, with its services
 * but without its directory. Only the services can therefore match such data to a compose file.
 */
import { basename } from 'node:path';
import type { ComposeFile } from '../../../local/compose/project/file.ts';
import { imageName } from '../../../local/compose/project/images.ts';
import type { ComposeService } from '../../../local/compose/project/service.ts';

type StoredService = Pick<ComposeService, 'name' | 'image' | 'environment' | 'ports'>;

function storedServices(stored: unknown): readonly StoredService[] {
  return Array.isArray(stored) ? stored : [];
}

/** The project name as version 0.1.0 derived it: ignoring COMPOSE_PROJECT_NAME, and keeping a leading `_` or `-`. */
export function legacyProjectName({ document: { name }, directory }: ComposeFile): string {
  return (
    (typeof name === 'string' ? name : basename(directory)).toLowerCase().replaceAll(/[^a-z0-9_-]/g, '') || 'compose'
  );
}

/** True when the file has not changed. */
export function areSameServices(stored: unknown, services: readonly ComposeService[]): boolean {
  const mainFields = (list: readonly StoredService[]): string =>
    JSON.stringify(list.map(({ name, image, environment, ports }) => [name, image, environment, ports]));
  return mainFields(storedServices(stored)) === mainFields(services);
}

/**
 * True when the file still has one of the stored brokers. Many projects call their broker `kafka`, so the name is not
 * enough: the service must also publish one of the same ports, or have the same image and settings.
 */
export function hasSameBroker(
  stored: unknown,
  brokerNames: readonly string[],
  services: readonly ComposeService[],
): boolean {
  return storedServices(stored).some((previous) => {
    const current = services.find(({ name }) => name === previous.name);
    if (current === undefined || !brokerNames.includes(current.name)) return false;
    const [portsBefore, portsNow] = [hostPorts(previous), hostPorts(current)];
    if (portsBefore.some((port) => portsNow.includes(port))) return true;
    if (imageName(previous.image) !== imageName(current.image)) return false;
    const hasNoPorts = portsBefore.length === 0 && portsNow.length === 0;
    return hasNoPorts || settingsOf(previous) === settingsOf(current);
  });
}

function hostPorts({ ports }: StoredService): number[] {
  return ports.map(({ host }) => host).filter((port) => port !== 0);
}

/** A service's environment variables, with its published host ports removed from listener addresses. */
function settingsOf(service: StoredService): string {
  const ports = hostPorts(service);
  const text = JSON.stringify(Object.entries(service.environment).sort());
  return text.replaceAll(/:(\d+)/g, (address, port) => (ports.includes(Number(port)) ? ':' : address));
}
