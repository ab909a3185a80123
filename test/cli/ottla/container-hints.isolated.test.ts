/** What `--containers` advises on macOS and Windows, whose engines have no bridge on the host. */
import { expect, test, vi } from 'vitest';
import { containersText } from '../../../src/cli/instances/container-access.ts';
import { containerAddresses } from '../../../src/local/cluster/container-addresses.ts';

vi.mock('../../../src/common/base/system/container-bridges.ts', () => ({
  MAY_HAVE_BRIDGES: false,
  containerBridges: () => [],
}));

test('the engine keeps its own meaning of host.docker.internal', () => {
  const text = containersText(containerAddresses([29092], false, true));
  expect(text).toContain('KAFKA_BOOTSTRAP_SERVERS: host.docker.internal:29092');
  expect(text).not.toContain('extra_hosts');
});

test('the names of a compose file still get their entries', () => {
  const common = containerAddresses([29092], false, true);
  const text = containersText({ ...common, extraHosts: [...common.extraHosts, 'kafka:host-gateway'] });
  expect(text).toContain('    extra_hosts:\n      - "kafka:host-gateway"\n    environment:');
});
