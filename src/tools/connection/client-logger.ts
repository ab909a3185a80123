import { safeLine } from '../../base/text/escape.ts';
import type { ClientEnvironment, ClientLogger, Exchange, LogEvent } from '../../client/environment.ts';
import type { CommandContext } from '../framework/context.ts';
import { CommandError } from '../framework/error.ts';
import { addAdvice } from '../framework/warnings.ts';
import { logLine } from '../kafka/java/log-line.ts';
import { BrokerWatch } from './broker-watch.ts';
import { permissionAdvice } from './security/missing-permissions.ts';

/** The class of org.apache.kafka.clients that logs a line. All other lines come from NetworkClient. */
const LOGGERS: Partial<Record<LogEvent, string>> = {
  'unresolved-host': 'ClientUtils',
  'invalid-topics': 'Metadata',
  'topics-denied': 'Metadata',
  'partition-denied': 'consumer.internals.FetchCollector',
};
/**
 * Warnings logged on every retry. At a terminal, {@link BrokerStatusReporter} and the tools' own messages replace them.
 */
const REPEATED = new Set<LogEvent | undefined>([
  'connection-failed',
  'topic-errors',
  'unknown-topics',
  'topics-denied',
  'partition-denied',
  'denied',
]);

/**
 * Prints the warnings and errors of a client on stderr like Kafka's scripts do. At a terminal, one line about the broker replaces
 * the warning for each attempt, and every other warning is printed only once.
 */
export function clientLogger(io: CommandContext): ClientLogger {
  const printed = new Set<string>();
  const log = (level: 'WARN' | 'ERROR', message: string, event: LogEvent | undefined): void => {
    if (io.terminal.stderr) {
      // Two warnings that differ only in numbers, such as correlation IDs, count as the same.
      const form = message.replaceAll(/\d+/g, '0');
      if (REPEATED.has(event) || printed.has(form)) return;
      printed.add(form);
    }
    logLine(io, level, safeLine(message), `org.apache.kafka.clients.${(event && LOGGERS[event]) ?? 'NetworkClient'}`);
  };
  const logger: ClientLogger = {
    info: () => {},
    warn: (message, event) => log('WARN', message, event),
    error: (message, _cause, event) => log('ERROR', message, event),
  };
  if (!io.terminal.stderr) return logger;
  const watch = new BrokerWatch(io);
  return { ...logger, nodeNews: watch.onConnectionEvent, closed: watch.end, answered: adviser(io) };
}

/** The environment of a client of one of Kafka's tools. */
export function clientEnvironment(io: CommandContext): ClientEnvironment {
  return {
    clock: io.clock,
    random: io.random,
    logger: clientLogger(io),
    guard: io.target.resolved?.guard,
    hasKafkaTexts: true,
    onRefusal({ message }) {
      if (io.tool !== undefined) io.tool.readOnlyError ??= new CommandError('READ_ONLY', message);
    },
    onSettings: (properties, kind) => kind !== 'admin' && io.tool?.checkSettings?.(properties),
  };
}

/** Requests that tools send implicitly and can do without, so an authorization failure needs no hint. */
const OPTIONAL_REQUESTS: ReadonlySet<string> = new Set(['ListPartitionReassignments', 'ListConfigResources']);

function adviser(io: CommandContext): (exchange: Exchange) => void {
  return (exchange) => {
    if (OPTIONAL_REQUESTS.has(exchange.apiName) && exchange.apiName !== io.tool?.connects?.requires) return;
    for (const text of permissionAdvice(exchange, io)) addAdvice(io, text);
  };
}
