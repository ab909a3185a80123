import { defineCommand } from '../../framework/declaration.ts';
import { unknownCommand } from '../../runner/suggestions.ts';

export const command = defineCommand({
  name: 'profile',
  summary: 'Manage connection profiles for Kafka clusters',
  examples: {
    'ottla profile add staging -b kafka.example.com:9093 --command-config client.properties': 'Save a connection',
    'ottla topics --profile staging': 'Use it once',
    'ottla profile use staging': 'Use it from now on',
  },
  json: 'document',
  subcommands: [() => import('./add.ts'), () => import('./list.ts'), () => import('./use.ts')],
  configure: (parser) => parser.helpCommand(true).allowExcessArguments(),
  async run([arg], options, io) {
    if (arg !== undefined) throw unknownCommand(arg, io.name);
    return (await import('./list.ts')).list.run?.([], options, io);
  },
});
