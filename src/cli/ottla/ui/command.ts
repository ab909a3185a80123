import { defineCommand } from '../../framework/declaration.ts';
import { option } from '../../framework/options/option.ts';
import { collect, integerInRange, notEmpty } from '../../framework/options/values.ts';
import { CLIENT_HINTS, registryOption } from '../../serde/options.ts';
import type { UiJson, UiOptions } from './ui.ts';

export const command = defineCommand<UiOptions, UiJson>({
  name: 'ui',
  summary: 'Serve the web UI for any Kafka cluster',
  keywords: 'open web browser console dashboard gui',
  description: 'Local brokers have the web UI built in; ottla status shows its URL.',
  options: () => [
    option(
      '--port <port>',
      'Port to listen on; 0 for any (default: 8080, or the next free one)',
      integerInRange(0, 65_535),
    ),
    option('--host <host>', 'Address to listen on; 0.0.0.0 for all', notEmpty).default('127.0.0.1'),
    option('--allowed-host <name>', 'Host name that browsers may use; repeatable', collect),
    option('--exact', 'Fetch records to count them where offsets give only an estimate'),
    registryOption(),
  ],
  examples: {
    'ottla ui -b kafka.example.com:9092': 'Browse the topics, records and groups of a cluster',
    'ottla ui -b kafka.example.com:9093 --command-config client.properties': 'The same with authentication',
  },
  connects: true,
  json: 'lines',
  hints: CLIENT_HINTS,
  run: async (_args, options, io) => (await import('./ui.ts')).serveUi(options, io),
});
