import { option } from '../../framework/options/option.ts';
import { startOptions } from '../../instances/start-options.ts';
import type { ReadyJson } from '../cluster/print.ts';
import type { UpOptions } from './start-project.ts';
import { defineSubcommand, SERVICES_ARGUMENT } from './subcommand.ts';

const IGNORED_OPTIONS = '--build | --no-build | --pull <policy> | --no-recreate | -y, --yes';

export const up = defineSubcommand<UpOptions, ReadyJson>({
  name: 'up',
  summary: 'Start the brokers on the ports that the file publishes',
  arguments: SERVICES_ARGUMENT,
  options: () => [
    option('-d, --detach', 'Run in the background'),
    option('--wait', 'Same as --detach, which always waits until the brokers are ready'),
    option('--force-recreate', 'Also restart running brokers'),
    option('--remove-orphans', 'Stop and remove services that are no longer in the file'),
    option('--no-start'),
    startOptions('compose'),
  ],
  ignoredOptions:
    `${IGNORED_OPTIONS} | --quiet-pull | --quiet-build | -V, --renew-anon-volumes | --no-deps | --always-recreate-deps | ` +
    '--wait-timeout <seconds> | -t, --timeout <seconds> | --scale <service=n> | --abort-on-container-exit | ' +
    '--abort-on-container-failure | --exit-code-from <service> | --attach <service> | --no-attach <service> | ' +
    '--attach-dependencies | --no-color | --no-log-prefix | --timestamps | --menu',
  examples: { 'ottla compose up -d': 'Start the brokers in the background' },
  exitCodes: { 130: 'Ctrl-C has interrupted the start or the shutdown' },
  run: async (context, services, options) => (await import('./start-project.ts')).up(context, services, options),
});

export const create = defineSubcommand<Pick<UpOptions, 'forceRecreate' | 'recreate'>, ReadyJson>({
  name: 'create',
  summary: 'Create the brokers without starting them',
  arguments: SERVICES_ARGUMENT,
  ignoredOptions: `${IGNORED_OPTIONS} | --force-recreate | --remove-orphans`,
  examples: { 'ottla compose create': 'Prepare the brokers for a later start' },
  run: async (context, services, { forceRecreate, recreate }) =>
    (await import('./start-project.ts')).up(context, services, {
      start: false,
      recreate: forceRecreate ? 'all' : recreate !== false,
    }),
});
