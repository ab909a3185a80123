import { control } from '../../control/http/mount.ts';
import type { Mount } from '../../http/mount.ts';
import { health, metrics } from '../../metrics/index.ts';
import type { PageContext } from '../../page/context.ts';
import { pageData } from '../../page/index.ts';
import { registry } from './registry.ts';

/**
 * Everything that a broker serves over HTTP except the web UI's static files; docs/reference/http.md lists the routes.
 * The first mount that owns a request handles it. A mount must start no work before its first request.
 */
export const MOUNTS: readonly ((context: PageContext) => Mount)[] = [
  health, // /healthz, /readyz
  metrics, // /metrics
  registry, // /subjects, /schemas, /config and the other paths of Confluent's registry
  control, // /ottla/v1, /_/steer
  pageData, // /_/
];
