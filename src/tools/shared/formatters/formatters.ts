import { type ConsoleLine, formatterProperties } from '../console/settings.ts';
import { logLine } from '../java/log-line.ts';
import type { ToolIo } from '../tool.ts';
import { DefaultMessageFormatter, type MessageFormatter, NoOpMessageFormatter, type ReportError } from './formatter.ts';
import { JsonMessageFormatter } from './json-formatter.ts';

const PACKAGE = 'org.apache.kafka.tools.consumer.';

/**
 * Creates the formatter for a Java class name; undefined when there is none. Formatters of internal topics are only loaded when
 * needed.
 */
async function makeFormatter(
  className: string,
  properties: ReadonlyMap<string, string>,
  reportError: ReportError,
): Promise<MessageFormatter | undefined> {
  if (!className.startsWith(PACKAGE)) return undefined;
  const name = className.slice(PACKAGE.length);
  switch (name) {
    case 'DefaultMessageFormatter':
    // LoggingMessageFormatter adds only lines of level INFO, which Kafka's scripts do not print.
    case 'LoggingMessageFormatter':
      return new DefaultMessageFormatter(properties, reportError);
    case 'NoOpMessageFormatter':
      return new NoOpMessageFormatter();
    default: {
      const { coordinatorFormatter } = await import('./coordinator-formatters.ts');
      return coordinatorFormatter(name);
    }
  }
}

/** Creates the formatter that a command line asks for. */
export async function formatterOf(line: ConsoleLine, io: ToolIo): Promise<MessageFormatter> {
  const reportError = (message: string, loggerClass: string, exception: string) => {
    logLine(io, 'ERROR', message, loggerClass);
    io.stderr.write(`${exception}\n`);
  };
  const formatterClass = line.valueOf('formatter') ?? '';
  const properties = formatterProperties(line, io);
  // A formatter from the command line takes precedence. The formatters of internal topics print JSON themselves.
  if (line.output === 'json' && !line.has('formatter')) return new JsonMessageFormatter(properties, reportError);
  const formatter = await makeFormatter(formatterClass, properties, reportError);
  return formatter ?? line.refuse(formatterClass);
}
