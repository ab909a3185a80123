/** Declarations shared by the test API commands: `wait`, `clear`, `seed`, `fault`, `requests` and `force`. */
import type { Option } from 'commander';
import { option } from '../../framework/options/option.ts';
import { integerInRange, notEmpty } from '../../framework/options/values.ts';
import type { sendCall } from './send-call.ts';

export const TEST_API_READ = { connects: true, json: 'document', watch: 'hidden' } as const;
export const TEST_API_WRITE = { ...TEST_API_READ, writes: true } as const;
export const URL_VARIABLE_HELP = 'If OTTLA_URL is set, it is the default address.';
export const ALLOW_CONTROL_HELP = `A broker with persistent data must have been started with --allow-control.\n${URL_VARIABLE_HELP}`;

export const parseNonNegativeInt = integerInRange(0, 0x7fffffff);
export const parsePositiveInt = integerInRange(1, 0x7fffffff);

/** {@link sendCall}, loaded on first use. */
export const callTestApi: typeof sendCall = (...call) =>
  import('./send-call.ts').then((module) => module.sendCall(...call));

export const requestFilters = (): Option[] => [
  option('--api <name>', 'Only requests of this API, such as Produce or Fetch', notEmpty),
  option('-t, --topic <topic>', 'Only requests for this topic', notEmpty),
  option('-p, --partition <n>', 'Only requests for this partition of the topic', parseNonNegativeInt),
  option('-g, --group <group>', 'Only requests for this group', notEmpty),
  option('--transactional-id <transactional-id>', 'Only requests with this transactional.id', notEmpty),
  option('--client-id <id>', 'Only requests with this client.id', notEmpty),
  option('--user <name>', 'Only requests of this user', notEmpty),
  option('--node <node>', 'Only requests to this broker', parseNonNegativeInt),
];
