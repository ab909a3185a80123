import { attempt } from '../../base/errors.ts';
import { nodeFileSystem } from '../../base/system/files/file-system.ts';
import { ClusterLayout } from '../layout.ts';

/** Where the user has set the properties in the generated server.properties of a node. */
export function overrideOrigins(directory: string, nodeId: number): (readonly [name: string, origin: string])[] {
  const layout = new ClusterLayout(directory, nodeFileSystem);
  const spec = attempt(() => layout.readSpec());
  if (spec === undefined) return [];
  if (nodeFileSystem.exists(layout.composeNotesPath)) {
    const names = Object.keys(spec.nodes.find(({ id }) => id === nodeId)?.overrides ?? {});
    // Earlier releases have stored no origins.
    const stored = spec.nodeOrigins?.[nodeId];
    return stored === undefined ? names.map((name) => [name, 'the compose file']) : Object.entries(stored);
  }
  const origin =
    spec.configOrigin ?? (spec.isForTests === true ? '--override' : '--override, which the cluster remembers');
  return Object.keys(spec.overrides).map((name) => [name, origin]);
}
