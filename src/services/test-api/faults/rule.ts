/**
 * The input fields of fault injection rules and request filters, and validation of their combinations. `RequestChoice`
 * is a request matcher, and `GivenRule` a rule before normalization.
 */
import * as v from 'valibot';
import { classifyClient } from '../../../common/base/client-ids.ts';
import { messageOf } from '../../../common/base/errors.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { systemRandom } from '../../../common/base/random.ts';
import { ApiKey } from '../../../common/protocol/api-keys.ts';
import { actionsOf, FAULT_ACTIONS } from '../../../common/protocol/fault-actions.ts';
import { canonicalErrorName, checkApiName } from '../../../common/protocol/known-names.ts';
import { apiHasResource, INTER_NODE_APIS } from '../../../common/protocol/request-resources.ts';
import type { FaultRule, GivenRule, RequestChoice } from '../../../server/broker/faults/types.ts';
import { checkFields } from '../call.ts';
import { booleanField, enumField, integerField, nameField } from '../fields.ts';
import { formatInput } from '../options.ts';

const MAX_SEED = 0xffffffff;
const CHANCE_MESSAGE = 'a number above 0 and at most 1';
/** Clients send these before they are authenticated. */
const PRE_AUTH_APIS: readonly string[] = ['ApiVersions', 'SaslHandshake', 'SaslAuthenticate'];

export const REQUEST_MATCHER_FIELDS = {
  api: v.optional(nameField("Kafka's name of the API, such as Produce.")),
  topic: v.optional(nameField('A topic that the request is about.')),
  partition: v.optional(integerField('A partition of that topic.')),
  group: v.optional(nameField('A group that the request is about.')),
  transactionalId: v.optional(nameField('A transactional id that the request names.')),
  clientId: v.optional(nameField('The client id in the request.')),
  user: v.optional(nameField('The authenticated user.')),
  node: v.optional(integerField('The id of the broker that gets the request.')),
};

export const RULE_FIELDS = {
  ...REQUEST_MATCHER_FIELDS,
  skip: v.optional(integerField('The number of matching requests that pass before the first hit.')),
  times: v.optional(integerField('The maximum number of hits. The default is no limit.', 1, Number.MAX_SAFE_INTEGER)),
  chance: v.optional(
    v.pipe(
      v.number(CHANCE_MESSAGE),
      v.gtValue(0, CHANCE_MESSAGE),
      v.maxValue(1, CHANCE_MESSAGE),
      v.description('The probability of a hit.'),
    ),
  ),
  seed: v.optional(integerField('The random seed that makes chance repeatable. The default is random.', 0, MAX_SEED)),
  error: v.optional(
    v.pipe(
      v.union([v.string(), v.number()], 'the name or the code of an error'),
      v.description("Responds with this error: Kafka's name, a name that a client prints, or its code."),
    ),
  ),
  delayMs: v.optional(integerField('Delays the request, or its response.')),
  disconnect: v.optional(booleanField('Closes the connection instead of responding.')),
  silence: v.optional(booleanField('Sends no response, and keeps the connection open.')),
  when: v.optional(
    enumField('With after, the request is processed, and only its response is affected.', ['before', 'after']),
  ),
} satisfies Record<keyof FaultRule, unknown>;

function throwInvalid(problem: string): never {
  throw new KafkaError('INVALID_REQUEST', problem);
}

/** Throws KafkaError INVALID_REQUEST for a matcher that no client request can match. */
export function checkRequestMatcher({
  api,
  topic,
  partition,
  group,
  transactionalId,
  clientId,
  user,
}: RequestChoice): void {
  if (partition !== undefined && topic === undefined) throwInvalid('partition needs a topic');
  if (clientId !== undefined && classifyClient(clientId) === 'internal')
    throwInvalid(
      `the client id ${formatInput(clientId)} is one of ottla's own, whose requests are neither hit nor recorded`,
    );
  if (api === undefined) return;
  if (INTER_NODE_APIS.has(api)) throwInvalid(`${api} is an inter-node request, and those are neither hit nor recorded`);
  checkApiName(api, Object.keys(ApiKey));
  const resources = { topic, partition, group, transaction: transactionalId };
  for (const [kind, value] of Object.entries(resources)) {
    if (value !== undefined && !apiHasResource(api, `${kind as keyof typeof resources}s`))
      throwInvalid(
        `a ${api} request is not about a ${kind}, so none would match; match it by clientId or user instead`,
      );
  }
  if (transactionalId !== undefined && group !== undefined && api === 'FindCoordinator')
    throwInvalid('a FindCoordinator request is about groups or about transactions, so none would match both');
  if (user !== undefined && PRE_AUTH_APIS.includes(api))
    throwInvalid(`a client sends ${api} before it is authenticated; match it by clientId instead`);
}

/** Converts a rule to the form that brokers store. Throws KafkaError INVALID_REQUEST for incompatible fields. */
export function normalizeFaultRule(rule: GivenRule): FaultRule {
  checkRequestMatcher(rule);
  const { chance, seed, when } = rule;
  const error = rule.error === undefined ? undefined : canonicalErrorName(rule.error);
  const isSet = ([, value]: [string, unknown]): boolean => value !== undefined && value !== false;
  const actions = actionsOf(rule);
  if (actions.length > 1)
    throwInvalid(`a fault has one action, received ${actions.join(' and ')}; add a fault for each`);
  if (actions.length === 0 && when === 'after')
    throwInvalid(`when needs one of ${FAULT_ACTIONS.slice(0, -1).join(', ')} and ${FAULT_ACTIONS.at(-1)}`);
  if (error === 'NONE') throwInvalid('NONE is not an error; a fault without an action only counts');
  if (seed !== undefined && chance === undefined) throwInvalid('seed needs a chance');
  const random = chance !== undefined && { seed: seed ?? systemRandom.int(MAX_SEED) };
  return Object.fromEntries(Object.entries({ ...rule, error, ...random }).filter(isSet));
}

/** Reads the values of `--fault`. Throws KafkaError INVALID_REQUEST. */
export function parseFaultRules(texts: readonly string[]): FaultRule[] {
  return texts.map((text) => {
    try {
      return normalizeFaultRule(checkFields('a fault', RULE_FIELDS, JSON.parse(text)));
    } catch (error) {
      const example = 'it must be JSON, such as {"api":"Produce","delayMs":2000}';
      return throwInvalid(`--fault ${formatInput(text)}: ${error instanceof SyntaxError ? example : messageOf(error)}`);
    }
  });
}
