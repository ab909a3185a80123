import { hintText, type Message } from '../../../common/base/text/hint.ts';
import type { CommandContext } from '../../framework/context.ts';
import { logLine } from '../../java/log-line.ts';
import {
  DefaultMessageFormatter,
  type MessageFormatter,
  NoOpMessageFormatter,
  type ReportError,
} from '../formatters/formatter.ts';
import { JsonMessageFormatter } from '../formatters/json-formatter.ts';
import { LEGACY_CLASSES } from '../legacy-options/table.ts';
import { legacyClassOf } from '../legacy-options/translate.ts';
import { type ConsoleCommandLine, formatterProperties } from './settings.ts';

const PACKAGE = 'org.apache.kafka.tools.consumer.';

type FormatterFactory = (properties: ReadonlyMap<string, string>, reportError: ReportError) => MessageFormatter;

/** Finds a formatter by its name below {@link PACKAGE}. Formatters of internal topics are only loaded when needed. */
async function formatterNamed(name: string): Promise<FormatterFactory | undefined> {
  switch (name) {
    case 'DefaultMessageFormatter':
    // LoggingMessageFormatter adds only lines of level INFO, which Kafka's scripts do not print.
    case 'LoggingMessageFormatter':
      return (properties, reportError) => new DefaultMessageFormatter(properties, reportError);
    case 'NoOpMessageFormatter':
      return () => new NoOpMessageFormatter();
    default: {
      const { coordinatorFormatter } = await import('../formatters/coordinator-formatters.ts');
      const formatter = coordinatorFormatter(name);
      return formatter && (() => formatter);
    }
  }
}

async function formatterOfClass(className: string): Promise<FormatterFactory | undefined> {
  if (className.startsWith(PACKAGE)) return formatterNamed(className.slice(PACKAGE.length));
  const output = legacyClassOf({ name: 'formatter', value: className })?.legacyOutput;
  if (output === undefined) return undefined;
  const { OLD_FORMATTERS } = await import('../formatters/coordinator-old-formatters.ts');
  return () => OLD_FORMATTERS[output];
}

/** The message for an unknown formatter class, with a suggested replacement. */
async function missingFormatterText(className: string): Promise<Message> {
  // A shell drops the `$Name` of an inner class that is not quoted.
  const inner = LEGACY_CLASSES.find(({ names }) => names.some((old) => old.startsWith(`${className}$`)));
  const name = (inner?.replacement ?? className).replace(/^.*[.$]/s, '');
  const problem = `there is no formatter ${JSON.stringify(className)}.`;
  if (name === 'DefaultMessageFormatter') return `${problem}\nLeave --formatter out: this one is the default.`;
  if ((await formatterNamed(name)) !== undefined) return `${problem}\nToday it is: --formatter ${PACKAGE}${name}`;
  return hintText`${problem}\nottla has Kafka's own formatters, and loads no Java classes. Leave --formatter out. To decode records with a schema, use: [[ottla consume TOPIC]]`;
}

/** Creates the formatter that a command line asks for. */
export async function formatterOf(line: ConsoleCommandLine, io: CommandContext): Promise<MessageFormatter> {
  const reportError = (message: string, loggerClass: string, exception: string) => {
    logLine(io, 'ERROR', message, loggerClass);
    io.stderr.write(`${exception}\n`);
  };
  const formatterClass = line.valueOf('formatter') ?? '';
  const make = await formatterOfClass(formatterClass);
  // Kafka's tool loads the class before it looks at the properties.
  if (make === undefined) return line.reject(formatterClass, await missingFormatterText(formatterClass));
  const properties = formatterProperties(line, io);
  // A formatter from the command line takes precedence. The formatters of internal topics print JSON themselves.
  if (line.output === 'json' && !line.has('formatter')) return new JsonMessageFormatter(properties, reportError);
  return make(properties, reportError);
}
