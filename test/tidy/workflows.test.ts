/** Goal: a release publishes nothing before all tests and the owner's approval, and GitHub's runners can run every action. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { repository } from '../support/processes.ts';

interface Job {
  readonly needs?: string | string[];
  readonly if?: string;
  readonly environment?: string;
  readonly uses?: string;
  readonly with?: { readonly publish?: boolean };
  readonly strategy?: { readonly matrix: { readonly parts: readonly string[] } };
  readonly steps?: readonly { readonly uses?: string; readonly run?: string; readonly with?: object }[];
}

const DIRECTORY = '.github/workflows';
const workflowOf = (path: string) => parse(readFileSync(join(repository, path), 'utf8'));
const jobsOf = (path: string): Record<string, Job> => workflowOf(path).jobs;
const release = jobsOf(`${DIRECTORY}/release.yml`);
const image = jobsOf(`${DIRECTORY}/image.yml`);
/** Every other job of the release counts as one that publishes. */
const CHECKS = ['test', 'test-image', 'full', 'build'];

function jobsBefore(name: string): string[] {
  return [release[name]?.needs ?? []].flat().flatMap((needed) => [needed, ...jobsBefore(needed)]);
}

test.each(Object.entries(release).filter(([name]) => !CHECKS.includes(name)))(
  'the job %s waits for all checks, for npm and for the approval',
  (name, job) => {
    expect([name, ...jobsBefore(name)]).toEqual(expect.arrayContaining([...CHECKS, 'npm']));
    // A condition such as always() would let the job run after a failure.
    expect(job.if).toBeUndefined();
    expect((job.with?.publish ? image['publish'] : job)?.environment).toBe('release');
  },
);

test("the release's first call of the image's workflow runs all its tests, and pushes nothing", () => {
  expect(release['test-image']).toEqual({ uses: `./${DIRECTORY}/image.yml` });
  for (const [name, job] of Object.entries(image))
    expect(job.if, name).toMatch(name === 'publish' ? /^inputs\.publish$/ : /^\S+ !inputs\.publish \S+$/);
});

test('a pull request runs every part of .ci/run, and a release waits for their full run', () => {
  expect(release['full']).toEqual({ uses: `./${DIRECTORY}/full.yml` });
  expect(jobsOf(`${DIRECTORY}/full.yml`)).toEqual({ full: { uses: `./${DIRECTORY}/ci.yml`, with: { full: true } } });
  expect(workflowOf(`${DIRECTORY}/ci.yml`).on).toHaveProperty('pull_request');
  const [, named = ''] =
    /all_parts < <\(printf \S+ (.*) &&/.exec(readFileSync(join(repository, '.ci/run'), 'utf8')) ?? [];
  const interop = readdirSync(join(repository, 'test/e2e/interop'), { withFileTypes: true }).filter((it) =>
    it.isDirectory(),
  );
  const parts = jobsOf(`${DIRECTORY}/ci.yml`)['parts']?.strategy?.matrix.parts.flatMap((job) => job.split(' '));
  expect(parts?.sort()).toEqual([...named.split(' '), ...interop.map(({ name }) => name)].sort());
});

test('each job that builds earlier releases checks out the history', () => {
  const checkouts = readdirSync(join(repository, DIRECTORY))
    .flatMap((file) => Object.values(jobsOf(`${DIRECTORY}/${file}`)))
    .filter(({ steps }) => steps?.some(({ run = '' }) => /\.ci\/run|npm run (?:soak|test:)/.test(run)))
    .map(({ steps }) => steps?.find(({ uses }) => uses?.startsWith('actions/checkout'))?.with);
  expect(checkouts).toMatchObject([{ 'fetch-depth': 0 }, { 'fetch-depth': 0 }]);
});

test('npm gets a staged version, because it rejects a direct one from tokens and new trusted publishers', () => {
  const commands = release['npm']?.steps?.map(({ run }) => run).join('\n');
  expect(commands?.match(/npm (?:stage )?publish/g)).toEqual(['npm stage publish']);
});

/** The first major version of each action that runs on Node 24; the runners have no Node 20. An action in a container has 0. */
const FIRST_VERSIONS: Record<string, number> = {
  'actions/checkout': 5,
  'actions/download-artifact': 7,
  'actions/setup-dotnet': 5,
  'actions/setup-go': 6,
  'actions/setup-java': 5,
  'actions/setup-node': 5,
  'actions/setup-python': 6,
  'actions/upload-artifact': 6,
  'docker/setup-buildx-action': 4,
  'docker/setup-qemu-action': 4,
  'mamba-org/setup-micromamba': 3,
  'pypa/gh-action-pypi-publish': 0,
  'spring-io/central-publish-action': 0,
};

test.each(readdirSync(join(repository, DIRECTORY)))('%s has only actions that the runners can run', (file) => {
  const steps = Object.values(jobsOf(`${DIRECTORY}/${file}`)).flatMap((job) => job.steps ?? []);
  const isRunnable = (action: string): boolean => {
    const [, name = '', major] = /^(.+)@\D*(\d+)/.exec(action) ?? [];
    return Number(major) >= (FIRST_VERSIONS[name] ?? Number.POSITIVE_INFINITY);
  };
  expect(steps.flatMap(({ uses }) => uses ?? []).filter((action) => !isRunnable(action))).toEqual([]);
});
