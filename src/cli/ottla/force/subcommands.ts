import { pluralize } from '../../../common/base/text/counts.ts';
import { fullDurationText } from '../../../common/base/text/durations.ts';
import type { CallName, ResultOf } from '../../../services/test-api/calls.ts';
import type { Cleanup, CoordinatorMove } from '../../../services/test-api/force/types.ts';
import type { CommandContext } from '../../framework/context.ts';
import type { CommandDeclaration } from '../../framework/declaration.ts';
import { durationParser } from '../../framework/options/duration.ts';
import { option, storedAs } from '../../framework/options/option.ts';
import { notEmpty } from '../../framework/options/values.ts';
import { ALLOW_CONTROL_HELP, callTestApi, parseNonNegativeInt, TEST_API_WRITE } from '../test-api/options.ts';

/** Declares a subcommand whose arguments and options map to the fields of a test API call. */
function subcommandFor<Name extends CallName>(
  call: Name,
  textOf: (result: ResultOf<Name>) => string,
  declaration: Omit<CommandDeclaration, 'run'>,
): CommandDeclaration<{ afterMs?: number }, ResultOf<Name>> {
  const fields = Object.keys(declaration.arguments ?? {}).map((usage) => usage.slice(1, -1).replace('-id', 'Id'));
  const parserOf = (i: number): ((text: string) => string | number) =>
    fields[i] === 'partition' || fields[i] === 'node' ? parseNonNegativeInt : notEmpty;
  return {
    ...TEST_API_WRITE,
    ...declaration,
    description: ALLOW_CONTROL_HELP,
    configure: (command) => command.registeredArguments.map((argument, i) => argument.argParser(parserOf(i))),
    async run(args, options, io) {
      const input = Object.fromEntries(args.map((text, i) => [fields[i], parserOf(i)(text)]));
      const json = await callTestApi(call, { ...options, ...input }, io);
      if (options.afterMs !== undefined)
        io.stderr.write(`${io.name}: acted as if ${fullDurationText(options.afterMs)} had passed\n`);
      return { json, text: textOf(json) };
    },
  };
}

const GROUP = { '<group>': 'Group id' };
const TOPIC = { '<topic>': 'Topic name' };
const TRANSACTION = { '<transactional-id>': 'The transactional.id of the producer' };
const NODE = { '[node]': 'Broker to move to (default: the next in-sync replica)' };

const cleanupOptions = (io: CommandContext) => [
  storedAs('afterMs', option('--after <duration>', 'Act as if this time had passed, such as 8d', durationParser(io))),
];
const formatCleanup = ({ removedRecords }: Cleanup): string => `removed ${pluralize(removedRecords, 'record')}`;
const formatCoordinatorMove = ({ coordinator, previousCoordinator }: CoordinatorMove): string =>
  coordinator === previousCoordinator
    ? `node ${coordinator} is the coordinator already`
    : `moved the coordinator from node ${previousCoordinator} to ${coordinator}`;
const formatLeaderMove = ({ leader, previousLeader }: ResultOf<'moveLeader'>): string =>
  leader === previousLeader
    ? `node ${leader} leads already`
    : `moved the leader from node ${previousLeader} to ${leader}`;
const formatExpiredLocks = ({ records }: ResultOf<'expireLocks'>): string =>
  `ended the locks of ${pluralize(records, 'record')}`;
const formatExpiredMember = ({ memberId, clientId }: ResultOf<'expireMember'>): string =>
  `removed the member ${memberId} of the client ${clientId}`;
const formatAbortedTransaction = ({ partitions }: ResultOf<'expireTransaction'>): string =>
  `aborted the transaction in ${pluralize(partitions.length, 'partition')}`;
const formatRebalance = ({ members }: ResultOf<'rebalance'>): string =>
  `started a rebalance of ${pluralize(members.length, 'member')}`;

export const compact = subcommandFor('compact', formatCleanup, {
  name: 'compact',
  isDestructive: true,
  summary: 'Compact a topic',
  arguments: TOPIC,
  options: cleanupOptions,
  examples: { 'ottla force compact prices': 'Keep only the newest record of each key' },
});

export const expireLocks = subcommandFor('expireLocks', formatExpiredLocks, {
  name: 'expire-locks',
  summary: 'Expire the record locks of a share group',
  arguments: GROUP,
  examples: { 'ottla force expire-locks workers': 'Redeliver the acquired records' },
});

export const expireMember = subcommandFor('expireMember', formatExpiredMember, {
  name: 'expire-member',
  summary: 'Remove a group member as if its session had timed out',
  keywords: 'evict kick',
  arguments: GROUP,
  options: () => [
    option('--client-id <id>', 'The member with this client.id (default: the only member)', notEmpty),
    option('--member-id <id>', 'The member with this id', notEmpty),
    option('--group-instance-id <id>', 'The member with this group.instance.id', notEmpty),
  ],
  examples: { 'ottla force expire-member billing --client-id worker-1': 'Evict a consumer from its group' },
});

export const expireTransaction = subcommandFor('expireTransaction', formatAbortedTransaction, {
  name: 'expire-transaction',
  isDestructive: true,
  summary: 'Abort an open transaction as if it had timed out',
  arguments: TRANSACTION,
  examples: { 'ottla force expire-transaction billing-1': 'Abort the open transaction of a producer' },
});

export const moveCoordinator = subcommandFor('moveCoordinator', formatCoordinatorMove, {
  name: 'move-coordinator',
  summary: 'Move the coordinator of a group',
  arguments: { ...GROUP, ...NODE },
  examples: { 'ottla force move-coordinator billing': 'Move a group to the next broker' },
});

export const moveLeader = subcommandFor('moveLeader', formatLeaderMove, {
  name: 'move-leader',
  summary: 'Move the leader of a partition',
  arguments: { ...TOPIC, '<partition>': 'Partition number', ...NODE },
  examples: { 'ottla force move-leader orders 0': 'Elect another leader for partition 0' },
});

export const moveTransactionCoordinator = subcommandFor('moveTransactionCoordinator', formatCoordinatorMove, {
  name: 'move-transaction-coordinator',
  summary: 'Move the coordinator of a transactional id',
  arguments: { ...TRANSACTION, ...NODE },
  examples: { 'ottla force move-transaction-coordinator billing-1 2': 'Move a transactional id to broker 2' },
});

export const rebalance = subcommandFor('rebalance', formatRebalance, {
  name: 'rebalance',
  summary: 'Start a rebalance of a group',
  arguments: GROUP,
  examples: { 'ottla force rebalance billing': 'Reassign the partitions of a group' },
});

export const retention = subcommandFor('applyRetention', formatCleanup, {
  name: 'retention',
  isDestructive: true,
  aliases: ['apply-retention'],
  summary: 'Apply the retention limits of a topic',
  arguments: TOPIC,
  options: cleanupOptions,
  examples: { 'ottla force retention orders --after 8d': 'Delete the records that expire within eight days' },
});
