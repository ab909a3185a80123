import { testApiMount } from '../../control/http/mount.ts';
import type { Mount } from '../../http/mount.ts';
import { health, metrics } from '../../metrics/index.ts';
import type { WebUiContext } from '../../page/context.ts';
import { webUiApi } from '../../page/index.ts';
import { schemaRegistryMount } from './registry.ts';

/**
 * Everything that a broker serves over HTTP except the web UI's static files; docs/reference/http.md lists the routes.
 * The first mount that owns a request handles it. A mount must start no work before its first request.
 */
export const MOUNTS: readonly ((context: WebUiContext) => Mount)[] = [
  health, // /healthz, /readyz
  metrics, // /metrics
  schemaRegistryMount, // /subjects, /schemas, /config and the other paths of Confluent's registry
  testApiMount, // /ottla/v1, /_/steer
  webUiApi, // /_/
];
