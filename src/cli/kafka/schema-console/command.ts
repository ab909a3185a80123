/** Confluent's schema console tools. Like its scripts, they are Kafka's console tools with another default reader or formatter. */

import type { Tool } from '../../framework/tool.ts';
import { FORMATS } from '../console/schema-formats.ts';
import { SPEC as CONSUMER, runConsumer } from '../console-consumer/command.ts';
import { SPEC as PRODUCER, runProducer } from '../console-producer/command.ts';
import type { TokenizedCommandLine } from '../parsers/jopt-tokens.ts';
import { joptTool } from '../parsers/jopt-tool.ts';

const TOPIC = '--bootstrap-server localhost:9092 --topic orders';

/** Confluent's manuals use the deprecated options, for which Kafka's tools print a notice on stdout, among the JSON. */
function withCurrentNames(client: 'producer' | 'consumer', property: string) {
  const names = new Map([
    ['property', property],
    [`${client}-property`, 'command-property'],
    [`${client}.config`, 'command-config'],
  ]);
  return (line: TokenizedCommandLine): TokenizedCommandLine => ({
    ...line,
    options: line.options.map((option) => ({ ...option, name: names.get(option.name) ?? option.name })),
  });
}

export function producer(format: keyof typeof FORMATS): Tool {
  const { title, file, classPrefix } = FORMATS[format];
  const { options, connects } = PRODUCER;
  const spec: typeof PRODUCER = {
    ...PRODUCER,
    name: `kafka-${format}-console-producer`,
    summary: `Send lines of JSON as ${title} records`,
    options: { ...options, 'line-reader': { ...options['line-reader'], defaults: [`${classPrefix}Reader`] } },
    connects: { ...connects, readsSchemas: true },
    rewriteArgs: withCurrentNames('producer', 'reader-property'),
    examples: {
      [`${TOPIC} --property value.schema.file=${file}`]: 'Register a schema, and send each line with it',
      [`${TOPIC} --property use.latest.version=true`]: "Use the latest version of the topic's subject",
    },
  };
  return joptTool(spec, runProducer);
}

export function consumer(format: keyof typeof FORMATS): Tool {
  const { title, classPrefix } = FORMATS[format];
  const { options, connects } = CONSUMER;
  const spec: typeof CONSUMER = {
    ...CONSUMER,
    name: `kafka-${format}-console-consumer`,
    summary: `Print ${title} records as JSON`,
    options: { ...options, formatter: { ...options.formatter, defaults: [`${classPrefix}Formatter`] } },
    connects: { ...connects, readsSchemas: true },
    rewriteArgs: withCurrentNames('consumer', 'formatter-property'),
    examples: {
      [`${TOPIC} --from-beginning`]: "Print a whole topic with the broker's schema registry",
      [`${TOPIC} --property schema.registry.url=http://localhost:8081`]: 'Use another registry',
    },
  };
  return joptTool(spec, runConsumer);
}
