import { hintText } from '../../../common/base/text/hint.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { hintFor, unknownCommand } from '../../runner/suggestions.ts';
import { ADMIN_HINTS } from '../admin/options.ts';
import { type RegistryUrlOptions, registryOptions } from './options.ts';

const HINTS = {
  ...ADMIN_HINTS,
  'compatibility-level compatibility config mode':
    "Set it with the registry's REST API: PUT /config/SUBJECT or /mode/SUBJECT.",
  'references --references --reference': hintText`Imported files are registered as references; --import-path names their directory. To list them: [[ottla schemas get SUBJECT --json]]`,
  '--registry --url --registry-url --schema-registry-url': 'To name a registry, use --schema-registry URL.',
  '--subject --file --schema-file': hintText`The subject and the file are arguments: [[ottla schemas create SUBJECT FILE]]`,
  '--id': hintText`Name the subject, and its version with --version N. For the latest ids, run: [[ottla schemas list]]`,
  '--print-schema': 'The schema is printed without an option.',
  '--hard --force': 'For a permanent deletion, use --permanent.',
};

export const command = defineCommand({
  name: 'schemas',
  aliases: ['schema'],
  summary: 'List, register, check and delete schemas',
  keywords: 'registry',
  description:
    'It works with any Confluent-compatible registry: that of --schema-registry, of the profile or of the client settings, or else that of an ottla broker.',
  options: registryOptions,
  examples: {
    'ottla schemas': 'List the subjects with their latest versions',
    'ottla schemas create orders-value order.avsc': 'Register a schema for the values of the topic orders',
    'ottla schemas check orders-value order.avsc': 'Check that a changed schema is compatible',
  },
  connects: true,
  watch: true,
  json: 'document',
  hints: HINTS,
  subcommands: [() => import('./read.ts'), () => import('./register.ts'), () => import('./delete.ts')],
  configure: (parser) => parser.helpCommand(true).allowExcessArguments(),
  async run([arg], options: RegistryUrlOptions, io) {
    if (arg === undefined) return (await import('./read.ts')).list.run?.([], options, io);
    const hint =
      hintFor(HINTS, arg) ??
      (/[-.]/.test(arg) ? hintText`To print a schema, use: [[ottla schemas get SUBJECT]]` : undefined);
    throw unknownCommand(arg, io.name, hint);
  },
});
