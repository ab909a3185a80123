/** Goal: docs/reference/http.md lists exactly the public routes, and each route has the access rule of its mount. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { systemClock } from '../../src/common/base/clock.ts';
import { Router } from '../../src/http/router.ts';
import { MOUNTS } from '../../src/node/http/mounts.ts';
import { schemaRegistryMount } from '../../src/node/http/registry.ts';
import { CONTEXT_ROUTES, ROUTES } from '../../src/schema-registry/rest/routes.ts';
import { testApiMount } from '../../src/services/test-api/http/mount.ts';
import type { WebUiContext } from '../../src/services/web-ui/context.ts';

const page = readFileSync(new URL('../../docs/reference/http.md', import.meta.url), 'utf8');

// A mount starts no work before its first request, so it needs little of its context here.
const context = {
  clock: systemClock,
  broker: { node: { metadataLogDir: '' } },
  localBroker: {},
  bootstrapServers: '',
  commandPrefix: { command: 'ottla', bootstrapServers: '' },
  onClose: () => {},
} as unknown as WebUiContext;
const mounts = MOUNTS.map((mount) => mount(context));
const registryMount = mounts[MOUNTS.indexOf(schemaRegistryMount)];

const routesOf = ({ handler }: (typeof mounts)[number]): string[] =>
  handler instanceof Router
    ? handler.routes.map(({ method, path }) => `${method} ${path.replaceAll(/:(\w+)/g, '{$1}')}`)
    : Object.entries({ ...ROUTES, '/contexts/{context}': CONTEXT_ROUTES }).flatMap(([path, methods]) =>
        Object.keys(methods).map((method) => `${method} ${path}`),
      );

test('only the registry has a router of its own', () => {
  expect(mounts.filter(({ handler }) => !(handler instanceof Router))).toEqual([registryMount]);
});

test('the page lists all routes but those below /_/', () => {
  const documented = [...page.matchAll(/^\| ([A-Z, ]+) \| `(.+?)` \|/gm)].flatMap(([, methods = '', path]) =>
    methods.split(', ').map((method) => `${method} ${path}`),
  );
  const routes = mounts.flatMap(routesOf).filter((route) => !route.includes(' /_/'));
  expect(documented.sort()).toEqual(routes.sort());
});

// `test-api` is a lower layer than `web-ui`, so these routes cannot use the web UI's code or context.
test('src/services/test-api serves all routes below /ottla/v1', () => {
  const serving = MOUNTS.filter((mount) => routesOf(mount(context)).some((route) => route.includes(' /ottla/v1/')));
  expect(serving).toEqual([testApiMount]);
});

test('each route reaches its own mount, and so its own access rule', () => {
  const astray = mounts.flatMap((mount) =>
    routesOf(mount).filter((route) => {
      const [method = '', path = ''] = route.split(' ');
      return mounts.find(({ matches }) => matches({ method, path, headers: { accept: 'application/json' } })) !== mount;
    }),
  );
  expect(astray).toEqual([]);
});
