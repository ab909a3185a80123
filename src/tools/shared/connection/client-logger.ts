import { safeLine } from '../../../base/text/escape.ts';
import type { ClientLogger, Exchange } from '../../../client/environment.ts';
import { logLine } from '../java/log-line.ts';
import { addAdvice } from '../refusals/advice.ts';
import { permissionAdvice } from '../refusals/missing-permissions.ts';
import type { ToolIo } from '../tool.ts';
import { BrokerWatch } from './broker-watch.ts';

/** The Kafka class that logs a line, by the text of the line. All other lines come from the network client. */
const LOGGERS: readonly (readonly [RegExp, string])[] = [
  [/^Couldn't resolve server/, 'org.apache.kafka.clients.ClientUtils'],
  [/Metadata response reported invalid topics/, 'org.apache.kafka.clients.Metadata'],
  [/Topic authorization failed for topics/, 'org.apache.kafka.clients.Metadata'],
  [/Not authorized to read from partition/, 'org.apache.kafka.clients.consumer.internals.FetchCollector'],
  [/invalid topic error for topic/, 'org.apache.kafka.clients.admin.internals.PartitionLeaderStrategy'],
];
const NETWORK_CLIENT = 'org.apache.kafka.clients.NetworkClient';
/** Warnings that come at every attempt. People get {@link BrokerWatch} and the tools' own messages instead. */
const REPEATED =
  /recoverable issue|could not be established|terminated during authentication|failed authentication|Topic authorization failed|Not authorized to |Bootstrap broker .* disconnected$/;

/**
 * Prints the warnings and errors of a client on stderr like Kafka's scripts do. At a terminal, one line about the broker replaces
 * the warning for each attempt, and every other warning is printed only once.
 */
export function clientLogger(io: ToolIo): ClientLogger {
  const log = (level: 'WARN' | 'ERROR', message: string) => {
    const logger = LOGGERS.find(([pattern]) => pattern.test(message))?.[1] ?? NETWORK_CLIENT;
    logLine(io, level, safeLine(message), logger);
  };
  const plain: ClientLogger = {
    info: () => {},
    warn: (message) => log('WARN', message),
    error: (message) => log('ERROR', message),
  };
  return io.terminal.stderr ? { ...loggerForPeople(plain, new BrokerWatch(io)), answered: adviser(io) } : plain;
}

/** Requests that tools send on their own. They do without the answer, so a refusal needs no advice. */
const OPTIONAL_REQUESTS: ReadonlySet<string> = new Set(['ListPartitionReassignments', 'ListConfigResources']);

function adviser(io: ToolIo): (exchange: Exchange) => void {
  const isAskedFor = /reassign-partitions|client-metrics/.test(io.calledAs);
  return (exchange) => {
    if (OPTIONAL_REQUESTS.has(exchange.apiName) && !isAskedFor) return;
    for (const text of permissionAdvice(exchange, io)) addAdvice(io, text);
  };
}

function loggerForPeople(plain: ClientLogger, watch: BrokerWatch): ClientLogger {
  const printed = new Set<string>();
  const once =
    (log: (message: string) => void) =>
    (message: string): void => {
      // Two warnings that differ only in numbers, such as correlation IDs, count as the same.
      const kind = message.replaceAll(/\d+/g, '0');
      if (REPEATED.test(message) || printed.has(kind)) return;
      printed.add(kind);
      log(message);
    };
  return { info: () => {}, warn: once(plain.warn), error: once(plain.error), nodeNews: watch.hear, closed: watch.end };
}
