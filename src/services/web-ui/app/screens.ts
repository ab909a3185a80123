import type { ComponentType } from 'preact';
import type { ServerInfo } from '../api.ts';
import { lazy } from './components/lazy.tsx';
import { Doctor } from './screens/doctor.tsx';
import { Faults } from './screens/faults.tsx';
import { Records } from './screens/records/records.tsx';

export interface Screen {
  /** The first segment of the URL path. */
  readonly path: string;
  readonly title: string;
  /** The key after `g` in its shortcut. */
  readonly key: string;
  readonly component: ComponentType<{ readonly serverInfo: ServerInfo }>;
  readonly isShown: (serverInfo: ServerInfo) => boolean;
}

const Flow = lazy(async () => (await import('./screens/flow/flow.tsx')).Flow);
const Groups = lazy(async () => (await import('./screens/groups/groups.tsx')).Groups);
const Schemas = lazy(async () => (await import('./screens/schemas/schemas.tsx')).Schemas);
const Topics = lazy(async () => (await import('./screens/topics/topics.tsx')).Topics);
const Clients = lazy(async () => (await import('./screens/clients/clients.tsx')).Clients);
const Cluster = lazy(async () => (await import('./screens/cluster/cluster.tsx')).Cluster);

export const SCREENS: readonly Screen[] = [
  { path: 'records', title: 'Records', key: 'r', component: Records, isShown: () => true },
  { path: 'flow', title: 'Flow', key: 'w', component: Flow, isShown: () => true },
  { path: 'groups', title: 'Groups', key: 'g', component: Groups, isShown: () => true },
  { path: 'clients', title: 'Clients', key: 'c', component: Clients, isShown: ({ isEmbedded }) => isEmbedded },
  { path: 'topics', title: 'Topics', key: 't', component: Topics, isShown: () => true },
  { path: 'cluster', title: 'Cluster', key: 'l', component: Cluster, isShown: () => true },
  {
    path: 'schema-registry',
    title: 'Schemas',
    key: 's',
    component: Schemas,
    isShown: ({ hasSchemas }) => hasSchemas,
  },
  { path: 'faults', title: 'Faults', key: 'f', component: Faults, isShown: ({ isEmbedded }) => isEmbedded },
  { path: 'doctor', title: 'Doctor', key: 'd', component: Doctor, isShown: () => true },
];

/** The screen for a URL path. The Records screen handles /topics/TOPIC/PARTITION/OFFSET and the root. */
export function screenPath([first = '', ...others]: readonly string[]): string {
  return first === '' || (first === 'topics' && others.length === 3) ? 'records' : first;
}
