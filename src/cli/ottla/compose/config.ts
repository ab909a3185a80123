import { safeLine, unicodeEscape } from '../../../common/base/text/escape.ts';
import { mapOf } from '../../../local/compose/document/yaml-values.ts';
import { isActive, warningsOf } from '../../../local/compose/project/problems.ts';
import { option } from '../../framework/options/option.ts';
import { eventResult } from '../cluster/print.ts';
import { requireFile, warnAll } from './context.ts';
import { defineSubcommand, SERVICES_ARGUMENT } from './subcommand.ts';

type ComposeConfigOptions = Partial<Record<'quiet' | 'services' | 'images' | 'profiles', true>> & {
  readonly format?: string;
};

/** The merged file. It also has all other sections of the Compose Specification. */
interface ConfigJson {
  readonly name: string;
}

export const config = defineSubcommand<ComposeConfigOptions, ConfigJson>({
  name: 'config',
  summary: 'Print the merged compose files with all variables resolved',
  options: () => [
    option('-q, --quiet', 'Only validate the files'),
    option('--services', 'Print only service names'),
    option('--images', 'Print only images'),
    option('--profiles', 'Print only profiles'),
    option('--format <format>', 'Output format').choices(['yaml', 'json']),
  ],
  ignoredOptions:
    '--no-interpolate | --no-normalize | --no-path-resolution | --no-consistency | --resolve-image-digests',
  examples: { 'ottla compose config --quiet': 'Validate the files' },
  async run(context, _args, { quiet, services, images, profiles, format }) {
    const { io } = context;
    const file = requireFile(context);
    warnAll(io, warningsOf(file));
    if (quiet) return {};
    if (services || images || profiles) {
      const active = file.services.filter((service) => isActive(service, file.activeProfiles));
      const all = file.services.flatMap((service) => service.profiles);
      const lines = services || images ? active.map(({ name, image }) => (services ? name : image)) : all;
      for (const line of new Set(lines)) io.stdout.write(`${safeLine(line)}\n`);
      return {};
    }
    const { name: _, ...sections } = file.document;
    // Each `$` is doubled, so that the output means the same when it is read as a compose file.
    const json: ConfigJson = JSON.parse(JSON.stringify({ name: file.project, ...sections }).replaceAll('$', '$$$$'));
    // Docker prints environment values as strings.
    for (const service of format === 'json' ? Object.values(mapOf(mapOf(json)['services'])) : []) {
      const variables = mapOf(mapOf(service)['environment']);
      for (const [name, value] of Object.entries(variables)) if (value !== null) variables[name] = String(value);
    }
    if ((format ?? io.output) === 'json') return { json, text: JSON.stringify(json) };
    const { documentText } = await import('../../../local/compose/document/document.ts');
    // The YAML writer escapes the other control characters, and emits these only inside double quotes.
    io.stdout.write(documentText(mapOf(json)).replaceAll(/[\x7f-\x9f]/g, unicodeEscape));
    return {};
  },
});

function defineNoOp(name: string, ignored: string) {
  return defineSubcommand({
    name,
    summary: 'Do nothing, because ottla needs no images',
    arguments: SERVICES_ARGUMENT,
    ignoredOptions: `-q, --quiet | ${ignored}`,
    examples: { [`ottla compose ${name} && ottla compose up -d`]: 'Run a script that was written for Docker' },
    run: async () => eventResult('nothing to do: ottla needs no images'),
  });
}

export const build = defineNoOp('build', '--no-cache | --pull | --push | --build-arg <arg> | --with-dependencies');
export const pull = defineNoOp(
  'pull',
  '--ignore-pull-failures | --include-deps | --ignore-buildable | --policy <policy>',
);
