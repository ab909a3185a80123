/** Warns of the properties of a schema console tool that have no effect. Confluent's tools ignore them silently. */
import { producerDefinitions } from '../../../client/producer/config.ts';
import { closestName } from '../../../common/base/text/closest.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import type { Properties } from '../../../common/configs/properties.ts';
import type { KeyOrValue } from '../../../schema-registry/serde/wire-format.ts';
import type { CommandContext } from '../../framework/context.ts';
import { warn } from '../../framework/warnings.ts';
import type { ConsoleSchemaFormat } from './schema-formats.ts';
import { autoRegisters, booleanProperty } from './schema-registry.ts';

/**
 * Names with spaces between them, where a final `*` is any text. `NAME=VALUE` is a value that describes what the tool
 * does anyway. A text as second item is the circumstance in which they are now ignored.
 */
type Rule = readonly [names: string, ignored?: string | false];

function isListed(names: string, name: string, value: string): boolean {
  return names.split(' ').some((entry) => {
    const text = entry.includes('=') ? `${name}=${value.trim().toLowerCase()}` : name;
    return entry.endsWith('*') ? text.startsWith(entry.slice(0, -1)) : text === entry;
  });
}

function unknownNameText(name: string, rules: readonly Rule[]): string {
  const known = rules.flatMap(([names]) => names.split(' ')).filter((entry) => !/[=*]/.test(entry));
  const closest = closestName(name, known);
  return closest === undefined ? 'in this tool' : `in this tool; did you mean ${closest}?`;
}

function warnOfIgnored(properties: Properties, toolRules: readonly Rule[], io: CommandContext): void {
  const rules: Rule[] = [
    ...toolRules,
    ['schema.registry.url schema.registry.ssl.* basic.auth.user.info basic.auth.credentials.source'],
    ['schema.registry.basic.auth.user.info schema.registry.basic.auth.credentials.source'],
    ['key.subject.name.strategy value.subject.name.strategy use.latest.version'],
    ['latest.compatibility.strict=false id.compatibility.strict=false'],
  ];
  if ([...properties.values()].some((value) => value.trim().toUpperCase() === 'SASL_INHERIT')) rules.push(['sasl.*']);
  for (const [name, value] of properties) {
    const matching = rules.filter(([names]) => isListed(names, name, value));
    const ignored = matching.length === 0 ? unknownNameText(name, rules) : matching.find(([, text]) => text)?.[1];
    if (ignored) warn(io, `the property ${safeLine(name)} has no effect ${ignored}`);
  }
}

function unlessTrue(properties: Properties, name: string): string | false {
  return !booleanProperty(properties, name) && `without ${name}=true`;
}

function overriddenBy(properties: Properties, name: string): string | false {
  return (properties.get(name)?.trim() ?? '-1') !== '-1' && `with ${name}`;
}

export function warnOfIgnoredReaderProperties(
  properties: Properties,
  { type, title }: ConsoleSchemaFormat,
  io: CommandContext,
): void {
  const hasPlainKeys = properties.get('key.serializer')?.trim().startsWith('io.confluent.') === false;
  const parts: KeyOrValue[] = booleanProperty(properties, 'parse.key') && !hasPlainKeys ? ['key', 'value'] : ['value'];
  const hasSchema = (part: KeyOrValue) => ['', '.id', '.file'].some((end) => properties.has(`${part}.schema${end}`));
  const registers = autoRegisters(properties) && parts.every(hasSchema);
  const keySchema = 'key.schema key.schema.id key.schema.file key.schema.full.name key.refs key.metadata';
  const rules: Rule[] = [
    ['topic parse.key parse.headers ignore.error null.marker auto.register normalize.schemas'],
    ['value.serializer=io.confluent.kafka.serializers.*'],
    [Object.keys(producerDefinitions).join(' '), 'here; set it with --command-property'],
    ['auto.register.schemas', overriddenBy(properties, 'auto.register')],
    ['headers.delimiter headers.separator headers.key.separator', unlessTrue(properties, 'parse.headers')],
    [`${keySchema} key.separator key.serializer key.subject.name.strategy`, unlessTrue(properties, 'parse.key')],
    [`${keySchema} key.subject.name.strategy`, hasPlainKeys && 'with this key.serializer'],
    ['use.latest.version=true use.schema.id', registers && 'without auto.register.schemas=false'],
    ['use.latest.version=true', overriddenBy(properties, 'use.schema.id')],
    ['json.fail.invalid.schema', type !== 'JSON' && `for ${title}`],
    ...parts.flatMap((part): Rule[] => [
      [`${part}.schema.id`],
      [
        `${part}.schema ${part}.schema.file ${part}.refs ${part}.metadata`,
        overriddenBy(properties, `${part}.schema.id`),
      ],
      [`${part}.schema.file`, overriddenBy(properties, `${part}.schema`)],
      [`${part}.schema.full.name`, type !== 'PROTOBUF' && `for ${title}`],
    ]),
  ];
  warnOfIgnored(properties, rules, io);
}

/** Each consumer decodes all formats, so it takes the properties of all. */
export function warnOfIgnoredFormatterProperties(properties: Properties, isJson: boolean, io: CommandContext): void {
  const rules: Rule[] = [
    ['print.timestamp print.partition print.offset print.delivery print.epoch print.headers print.key'],
    ['print.value=true value.deserializer=io.confluent.kafka.serializers.*'],
    ['key.deserializer key.deserializer.* headers.deserializer headers.deserializer.*'],
    ['preserve.json.field.name json.fail.invalid.schema'],
    ['print.schema.ids key.separator line.separator headers.separator null.literal', isJson && 'with JSON output'],
    ['schema.id.separator', unlessTrue(properties, 'print.schema.ids')],
    ['key.deserializer', !isJson && unlessTrue(properties, 'print.key')],
    ['headers.deserializer headers.separator', !isJson && unlessTrue(properties, 'print.headers')],
  ];
  warnOfIgnored(properties, rules, io);
}
