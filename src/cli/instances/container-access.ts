/** Tells the user how a container reaches the brokers of `--containers`. */
import { MAY_HAVE_BRIDGES } from '../../common/base/system/container-bridges.ts';
import { type ContainerAddresses, HOST_ENTRY } from '../../local/cluster/container-addresses.ts';

/** A warning for a Linux host without a container bridge network; undefined elsewhere. */
export function missingBridgeText({ bridges }: ContainerAddresses): string | undefined {
  return MAY_HAVE_BRIDGES && bridges.length === 0
    ? 'there is no bridge of Docker or Podman; ottla listens on one as soon as it appears. Docker Desktop needs none'
    : undefined;
}

/** The lines to paste into a service of a compose file. The explanatory lines start with `prefix`. */
export function containersText(addresses: ContainerAddresses | undefined, prefix = ''): string {
  if (addresses === undefined) return '';
  const { bootstrapServers, registryUrl } = addresses;
  // A container engine in a VM resolves the name itself. With the entry, some resolve it to the VM instead, or fail to
  // start.
  const extraHosts = addresses.extraHosts.filter((entry) => MAY_HAVE_BRIDGES || entry !== HOST_ENTRY);
  const missingBridge = missingBridgeText(addresses);
  return [
    `${prefix}for a container, put this into its service in the compose file:`,
    ...(extraHosts.length === 0 ? [] : ['    extra_hosts:']),
    ...extraHosts.map((entry) => `      - ${JSON.stringify(entry)}`),
    '    environment:',
    `      KAFKA_BOOTSTRAP_SERVERS: ${bootstrapServers}`,
    ...(registryUrl === undefined ? [] : [`      SCHEMA_REGISTRY_URL: ${registryUrl}`]),
    ...(missingBridge === undefined ? [] : [prefix + missingBridge]),
    '',
  ].join('\n');
}
