import type { ClientEnvironment, ClientExchange, ClientLogger, LogEvent } from '../../client/environment.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import type { CommandContext } from '../framework/context.ts';
import { CommandError } from '../framework/error.ts';
import { deferHint } from '../framework/warnings.ts';
import { logLine } from '../java/log-line.ts';
import { BrokerStatusReporter } from './broker-status-reporter.ts';
import { permissionHints } from './security/missing-permissions.ts';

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
const PER_RETRY_EVENTS = new Set<LogEvent | undefined>([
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
      const template = message.replaceAll(/\d+/g, '0');
      if (PER_RETRY_EVENTS.has(event) || printed.has(template)) return;
      printed.add(template);
    }
    logLine(io, level, safeLine(message), `org.apache.kafka.clients.${(event && LOGGERS[event]) ?? 'NetworkClient'}`);
  };
  const logger: ClientLogger = {
    info: () => {},
    warn: (message, event) => log('WARN', message, event),
    error: (message, _cause, event) => log('ERROR', message, event),
  };
  if (!io.terminal.stderr) return logger;
  const reporter = new BrokerStatusReporter(io);
  return {
    ...logger,
    onConnectionEvent: reporter.onConnectionEvent,
    closed: reporter.end,
    onResponse: permissionHintListener(io),
  };
}

/** The environment of a client of one of Kafka's tools. */
export function clientEnvironment(io: CommandContext): ClientEnvironment {
  return {
    clock: io.clock,
    random: io.random,
    logger: clientLogger(io),
    guard: io.target.resolved?.guard,
    usesKafkaMessages: true,
    onReadOnlyViolation({ message }) {
      if (io.tool !== undefined) io.tool.readOnlyError ??= new CommandError('READ_ONLY', message);
    },
    onSettings: (properties, kind) => kind !== 'admin' && io.tool?.checkSettings?.(properties),
  };
}

/** Requests that tools send implicitly and can do without, so an authorization failure needs no hint. */
const OPTIONAL_REQUESTS: ReadonlySet<string> = new Set(['ListPartitionReassignments', 'ListConfigResources']);

function permissionHintListener(io: CommandContext): (exchange: ClientExchange) => void {
  return (exchange) => {
    if (OPTIONAL_REQUESTS.has(exchange.apiName) && exchange.apiName !== io.tool?.connects?.requiredApi) return;
    for (const text of permissionHints(exchange, io)) deferHint(io, text);
  };
}
