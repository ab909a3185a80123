/** The options that kafka-console-consumer and kafka-console-share-consumer have in common. */

import { text } from '../../framework/tool-options/jopt.ts';

export const PROPERTY_OPTIONS = {
  'consumer-property': text(
    'consumer_prop',
    '(DEPRECATED) Consumer config properties in the form key=value. This option will be removed in a future version. Use --command-property instead.',
  ),
  'command-property': text('consumer_prop', 'Consumer config properties in the form key=value.'),
};

export const ADDRESS_AND_DESERIALIZERS = {
  'bootstrap-server': text('server to connect to', 'REQUIRED: The server(s) to connect to.'),
  'key-deserializer': text('deserializer for keys', 'The name of the class to use for deserializing keys.'),
  'value-deserializer': text('deserializer for values', 'The name of the class to use for deserializing values.'),
};

/** @param extraFields the `print.` properties that Kafka's text lists between the key and the partition */
export function formatterOptions(extraFields: readonly string[]) {
  const switches = extraFields.map((name) => ` print.${name}=true|false\n`).join('');
  const description = `The properties to initialize the message formatter. Default properties include: \n print.timestamp=true|false\n print.key=true|false\n${switches} print.partition=true|false\n print.headers=true|false\n print.value=true|false\n key.separator=<key.separator>\n line.separator=<line.separator>\n headers.separator=<headers.separator>\n null.literal=<null.literal>\n key.deserializer=<key.deserializer>\n value.deserializer=<value.deserializer>\n header.deserializer=<header.deserializer>\n\nUsers can also pass in customized properties for their formatter; more specifically, users can pass in properties keyed with 'key.deserializer.', 'value.deserializer.' and 'headers.deserializer.' prefixes to configure their deserializers.`;
  const deprecationNotice = 'This option will be removed in a future version. Use --formatter-property instead.';
  return {
    property: text('prop', `(DEPRECATED) ${description} \n${deprecationNotice}`),
    'formatter-property': text('prop', description),
    'formatter-config': text(
      'config file',
      'Config properties file to initialize the message formatter. Note that [formatter-property] takes precedence over this config.',
    ),
  };
}
