/** The HTTP client for the test API at `/ottla/v1`. The broker authorizes and executes each call. */

import { parseHostPort } from '../../../client/connections/bootstrap.ts';
import { KafkaClient } from '../../../client/index.ts';
import { OperationWait } from '../../../client/waits.ts';
import { messageOf } from '../../../common/base/errors.ts';
import { parseObject } from '../../../common/base/json-object.ts';
import { hasReason } from '../../../common/network/errors.ts';
import { tunnelTo } from '../../../common/network/tunnels.ts';
import {
  type HttpCall,
  type HttpResponse,
  type HttpTarget,
  HttpTimeout,
  httpConnectOptionsOf,
  sendRequest,
} from '../../../http/client.ts';
import { TEST_API_PATH } from '../../../http/route.ts';
import type { TestApiCall } from '../../../services/test-api/call.ts';
import { CALLS, type CallName, type ResultOf } from '../../../services/test-api/calls.ts';
import { parseErrorResponse } from '../../../services/test-api/remote.ts';
import { checkReachable, openTarget } from '../../connection/ottla-session.ts';
import { WaitReporter } from '../../connection/wait-reporter.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError, type ErrorCode } from '../../framework/error.ts';
import { toCommandError } from '../../records/messages.ts';
import { isListening } from '../../targeting/local-broker.ts';
import { sharesAddress } from '../../targeting/local-default.ts';
import { TargetError } from '../../targeting/target-options.ts';

/** The timeout of a call, in addition to its own `timeoutMs`. */
const TIMEOUT_MS = 120_000;
/** A reseed checks and writes up to a gigabyte of records for each seed. */
const RESEED_TIMEOUT_MS = 3_600_000;
const PROBE_TIMEOUT_MS = 5000;

/** The broker that gets the requests of a call. */
interface Endpoint {
  readonly target: HttpTarget;
  /** Watches the cluster during the call. Undefined with OTTLA_URL, whose port may not speak Kafka's protocol. */
  readonly client: KafkaClient | undefined;
}

/** Picks the first broker that responds. Connecting is not enough, because a frozen broker also accepts connections. */
async function findEndpoint(changesData: boolean, io: CommandContext): Promise<Endpoint> {
  const { target, settings } = await openTarget(io, { takesUrl: true, changesData });
  const { url, bootstrapServers: addresses } = target;
  const isHttps = url?.protocol === 'https:';
  const externalServers = io.env['OTTLA_USE'];
  if (externalServers && sharesAddress(addresses, externalServers)) {
    const hint = 'Run it inside ottla exec, without --bootstrap-server and --command-config.';
    throw new TargetError(`${addresses} is the Kafka of OTTLA_USE, which takes no calls by HTTP`, hint);
  }
  await checkReachable(addresses, io);
  const properties = new Map([['security.protocol', isHttps ? 'SSL' : 'PLAINTEXT'], ...settings]);
  // The settings are for the external cluster. `ottla exec` serves OTTLA_URL with the same authentication, but without
  // TLS.
  if (externalServers && url !== undefined && !isHttps)
    properties.set('security.protocol', properties.get('security.protocol')?.replace(/SSL$/i, 'PLAINTEXT') ?? '');
  const client = await KafkaClient.create('admin', properties, { guard: target.guard });
  const route = await httpConnectOptionsOf(client).finally(() => client.close());
  const targets = addresses
    .split(',')
    .flatMap((text) => parseHostPort(text.trim()) ?? [])
    .map((address) => ({ address, route, clock: io.clock, javaOptions: client.environment.javaOptions }));
  const probeAbort = new AbortController();
  const probe = async (target: HttpTarget): Promise<HttpTarget> => {
    route.checkOwner?.(target.address);
    if (targets.length > 1)
      await sendRequest(target, { path: '/healthz', timeoutMs: PROBE_TIMEOUT_MS, signal: probeAbort.signal });
    return target;
  };
  const first = await Promise.any(targets.map(probe))
    .catch((error: AggregateError) => Promise.reject(error.errors[0]))
    .finally(() => probeAbort.abort());
  const watcher =
    url === undefined ? KafkaClient.create('admin', properties, new WaitReporter(io).environment) : undefined;
  return { target: first, client: await watcher };
}

/** Puts the fields of a call into the path, and the others into the body or the query. */
export function requestOf({ method, path }: TestApiCall, input: Readonly<Record<string, unknown>>): HttpCall {
  const fields = new Map(Object.entries(input).filter(([, value]) => value !== undefined));
  const filled = path.replaceAll(/:(\w+)/g, (_, name: string) => {
    const value = fields.get(name);
    fields.delete(name);
    return encodeURIComponent(String(value));
  });
  const baseTimeoutMs = input['reseed'] === true ? RESEED_TIMEOUT_MS : TIMEOUT_MS;
  const timeoutMs = Math.min(baseTimeoutMs + Number(input['timeoutMs'] ?? 0), 0x7fffffff);
  const request = { method, path: TEST_API_PATH + filled, timeoutMs };
  if (method === 'POST') return { ...request, body: Buffer.from(JSON.stringify(Object.fromEntries(fields))) };
  const query = new URLSearchParams(Array.from(fields, ([name, value]): [string, string] => [name, String(value)]));
  return query.size === 0 ? request : { ...request, path: `${request.path}?${query}` };
}

/** Throws CommandError with the broker's error name and message when the call fails. */
export function sendCall<Name extends CallName>(
  name: Name,
  input: Readonly<Record<string, unknown>>,
  io: CommandContext,
): Promise<ResultOf<Name>> {
  return executeCall(name, io, (target) => sendRequest(target, requestOf(CALLS[name], input)));
}

/** Explains why a call got no response. Without an endpoint, it was never sent. */
async function noResponseError(error: unknown, endpoint: Endpoint | undefined): Promise<CommandError> {
  if (error instanceof CommandError) return error;
  if (hasReason(error, 'read-only', 'other-cluster')) return (await toCommandError(error)).with({ outcome: 'refused' });
  const failed = (code: ErrorCode, message: string, hint?: string): CommandError =>
    new CommandError(code, message, { hint, outcome: endpoint === undefined ? 'refused' : 'unknown' });
  const { address = { host: '', port: 0 }, route } = endpoint?.target ?? {};
  const { host, port } = tunnelTo(route?.tunnels ?? [], address) ?? address;
  const unknownOutcomeNote = endpoint === undefined ? '' : '; it is not known how much of the work was done';
  if (endpoint !== undefined && !(await isListening(host, port)))
    return failed(
      'BROKER_UNREACHABLE',
      `the broker at ${host}:${port} has stopped before it answered${unknownOutcomeNote}`,
    );
  const message = `no answer by HTTP: ${messageOf(error)}`;
  const hint =
    'This call needs an ottla broker that was not started with --no-page, and its TLS settings in --command-config.';
  if (!(error instanceof HttpTimeout)) return failed('BROKER_UNREACHABLE', message, hint);
  const { findClusterProblem } = await import('../../../admin/inspect/problems/cause.ts');
  const cause = endpoint?.client && (await findClusterProblem(endpoint.client, new OperationWait({}, 0)));
  return failed('REQUEST_TIMED_OUT', `${cause?.text ?? message}${unknownOutcomeNote}`);
}

function responseError(name: CallName, { status, body }: HttpResponse): CommandError {
  if (status === 404 && parseObject(body)?.['errorName'] === undefined) {
    const details = { hint: 'It may be an older ottla.', outcome: 'refused' } as const;
    return new CommandError('UNSUPPORTED_VERSION', `this broker does not know the call ${name}`, details);
  }
  const { errorName, message } = parseErrorResponse(body);
  // `seed` and `clear` take many steps, so an error may come after some changes.
  const hasSteps = name === 'seed' || name === 'clear';
  const isDenied = status === 401 || (status === 403 && errorName === 'POLICY_VIOLATION');
  const isRejected = isDenied || (!hasSteps && [400, 403, 404, 409].includes(status));
  const hint = status === 401 ? 'Pass a file with credentials in --command-config.' : undefined;
  return new CommandError(errorName as ErrorCode, message, { hint, outcome: isRejected ? 'refused' : 'unknown' });
}

/**
 * Runs the requests of a call. `send` returns the last response.
 * @param topics the topics that the call writes to
 */
export async function executeCall<Name extends CallName>(
  name: Name,
  io: CommandContext,
  send: (target: HttpTarget) => Promise<HttpResponse>,
  topics: readonly string[] = [],
): Promise<ResultOf<Name>> {
  const isWrite = CALLS[name].method !== 'GET';
  let endpoint: Endpoint | undefined;
  const exchange = async (): Promise<HttpResponse> => {
    endpoint = await findEndpoint(isWrite, io);
    const { target, client } = endpoint;
    if (client === undefined) return send(target);
    // The broker does the work, so only the state of its cluster can tell why that takes long.
    return client.waits
      .track({ topics, isLongRunning: true, isWrite }, () => send(target))
      .finally(() => client.close());
  };
  const response = await exchange().catch(async (error) => Promise.reject(await noResponseError(error, endpoint)));
  const result = parseObject(response.body);
  if (response.status !== 200 || result === undefined) throw responseError(name, response);
  return result as ResultOf<Name>;
}
