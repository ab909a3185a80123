import { defineCommand } from '../../framework/declaration.ts';
import { option } from '../../framework/options/option.ts';
import { collect, notEmpty } from '../../framework/options/values.ts';

const IGNORED_OPTIONS = ['--ansi <when>', '--progress <type>', '--parallel <n>', '--compatibility', '--all-resources'];

/** The subcommands and the short options are those of `docker compose`. */
export const command = defineCommand({
  name: 'compose',
  summary: 'Run the Kafka services of a compose file without Docker',
  options: () => [
    option('-f, --file <file>', 'Compose file; later ones override earlier ones (default: as in Docker)', collect),
    option('-p, --project-name <name>', 'Project name; it means the same project in every directory', notEmpty),
    option('--project-directory <dir>', 'Project directory (default: that of the first file)', notEmpty),
    option('--profile <name>', 'Also run the services of this compose profile; repeatable', collect),
    option('--env-file <file>', 'File with variables; repeatable (default: .env)', collect),
    option('--data-dir <dir>', 'Data of all projects (default: ottla/compose in your user data directory)', notEmpty),
    IGNORED_OPTIONS.map((flags) => option(flags)),
  ],
  examples: {
    'ottla compose up -d': 'Run the brokers of the compose file in this directory',
    'ottla compose -f compose.yaml -f local.yaml up -d': 'Override parts of one file with another',
    'ottla compose ps && ottla compose down': 'List the services, then stop them',
  },
  subcommands: [
    () => import('./up.ts').then(({ up, create }) => ({ up, create })),
    () => import('./down.ts'),
    () => import('./ps.ts'),
    () => import('./logs.ts'),
    () => import('./exec.ts'),
    () => import('./state.ts'),
    () => import('./config.ts').then(({ config, build, pull }) => ({ config, build, pull })),
  ],
});
