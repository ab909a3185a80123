import type { Mount } from '../../http/mount.ts';
import { healthMount, metricsMount } from '../../services/metrics/index.ts';
import { testApiMount } from '../../services/test-api/http/mount.ts';
import type { WebUiContext } from '../../services/web-ui/context.ts';
import { webUiApi } from '../../services/web-ui/index.ts';
import { schemaRegistryMount } from './registry.ts';

/**
 * Everything that a broker serves over HTTP except the web UI's static files; docs/reference/http.md lists the routes.
 * A mount is the handler for a set of paths; the first that matches a request handles it. It must start no work before
 * its first request.
 */
export const MOUNTS: readonly ((context: WebUiContext) => Mount)[] = [
  healthMount, // /healthz, /readyz
  metricsMount, // /metrics
  schemaRegistryMount, // /subjects, /schemas, /config and the other paths of Confluent's registry
  testApiMount, // /ottla/v1, /_/steer
  webUiApi, // /_/
];
