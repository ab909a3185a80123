/** Goal: docs/reference/http.md lists exactly the routes of the code, and only the routes below /_/ as private. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { systemClock } from '../../src/base/clock.ts';
import { control } from '../../src/control/http/mount.ts';
import { Router } from '../../src/http/router.ts';
import { MOUNTS } from '../../src/node/http/mounts.ts';
import { registry } from '../../src/node/http/registry.ts';
import { CONTENT_TYPES, SCREENS } from '../../src/page/assets.ts';
import type { PageContext } from '../../src/page/context.ts';
import { CONTEXT_ROUTES, ROUTES } from '../../src/registry/rest/routes.ts';

const sections = readFileSync(new URL('../../docs/reference/http.md', import.meta.url), 'utf8').split(/^## /m);

/** The routes in the tables of the sections whose headings pass a test, as `GET /path/{name}`. */
function documented(isWanted: (heading: string) => boolean): string[] {
  const text = sections.filter((section) => isWanted(section.split(/\r?\n/)[0] ?? '')).join('');
  return [...text.matchAll(/^\| ([A-Z, ]+) \| (`.+?`) \|/gm)]
    .flatMap(([, methods = '', paths = '']) =>
      methods.split(', ').flatMap((method) => paths.split(', ').map((path) => `${method} ${path.slice(1, -1)}`)),
    )
    .sort();
}

// A mount starts no work before its first request, so it needs little of its context here.
const context = {
  clock: systemClock,
  broker: { node: { metadataLogDir: '' } },
  own: {},
  bootstrapServers: '',
  terminal: { command: 'ottla', bootstrapServers: '' },
  onClose: () => {},
} as unknown as PageContext;
const mounts = MOUNTS.map((mount) => mount(context));
const registryMount = mounts[MOUNTS.indexOf(registry)];

const routesOf = ({ handler }: (typeof mounts)[number]): string[] =>
  handler instanceof Router
    ? handler.routes.map(({ method, path }) => `${method} ${path.replaceAll(/:(\w+)/g, '{$1}')}`)
    : Object.entries({ ...ROUTES, '/contexts/{context}': CONTEXT_ROUTES }).flatMap(([path, methods]) =>
        Object.keys(methods).map((method) => `${method} ${path}`),
      );

test('only the registry has a router of its own', () => {
  expect(mounts.filter(({ handler }) => !(handler instanceof Router))).toEqual([registryMount]);
});

test('the public routes are documented as public, and those below /_/ as the data of the page', () => {
  const routes = mounts.flatMap(routesOf).sort();
  const isPrivate = (route: string): boolean => route.includes(' /_/');
  expect(documented((heading) => heading === 'The data of the page')).toEqual(routes.filter(isPrivate));
  expect(documented((heading) => !['The data of the page', 'The screens'].includes(heading))).toEqual(
    routes.filter((route) => !isPrivate(route)),
  );
});

// `control` lies below `page`, so the table of imports keeps these routes from using the page's code or its context.
test('src/control serves all routes below /ottla/v1', () => {
  const serving = MOUNTS.filter((mount) => routesOf(mount(context)).some((route) => route.includes(' /ottla/v1/')));
  expect(serving).toEqual([control]);
});

test('the screens and their files are documented', () => {
  const paths = [...[...SCREENS].map((screen) => `/${screen}`), ...Object.keys(CONTENT_TYPES)];
  expect(documented((heading) => heading === 'The screens')).toEqual(paths.map((path) => `GET ${path}`).sort());
});

test('each route reaches its own mount, and so its own access rule', () => {
  const astray = mounts.flatMap((mount) =>
    routesOf(mount).filter((route) => {
      const [method = '', path = ''] = route.split(' ');
      return mounts.find(({ owns }) => owns({ method, path, headers: { accept: 'application/json' } })) !== mount;
    }),
  );
  expect(astray).toEqual([]);
});
