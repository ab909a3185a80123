/** The options that describe ACLs. They have the names of kafka-acls and rpk. */
import { InvalidArgumentError, type Option } from 'commander';
import { AclOperation, operationOption } from '../../../client/admin/security/acls.ts';
import { normalizeName } from '../../../common/base/text/closest.ts';
import { option, storedAs, withAliases } from '../../framework/options/option.ts';
import { collect, collectList, notEmpty } from '../../framework/options/values.ts';
import { type AdminOptions, formatOption } from '../admin/options.ts';

export type OperationName = Exclude<keyof typeof AclOperation, 'UNKNOWN'>;

const PATTERN_TYPES = ['LITERAL', 'PREFIXED', 'MATCH', 'ANY'] as const;
const OPERATIONS = Object.keys(AclOperation).filter((name): name is OperationName => name !== 'UNKNOWN');

type Names = readonly string[];

export interface AclOptions extends AdminOptions {
  readonly allowPrincipal?: Names;
  readonly denyPrincipal?: Names;
  readonly principal?: Names;
  readonly allowHost?: Names;
  readonly denyHost?: Names;
  readonly operation?: readonly OperationName[];
  readonly producer?: true;
  readonly consumer?: true;
  readonly topic?: Names;
  readonly group?: Names;
  readonly transactionalId?: Names;
  readonly delegationToken?: Names;
  readonly userPrincipal?: Names;
  readonly cluster?: true;
  readonly resourcePatternType?: (typeof PATTERN_TYPES)[number];
  readonly all?: true;
}

const names = (text: string, previous?: string[]): string[] => collect(notEmpty(text), previous);

/**
 * Splits a filter's topics only at commas, because an existing ACL's name may contain spaces. Groups and principals may
 * contain commas, and are never split.
 */
function topicsToMatch(text: string, previous: string[] = []): string[] {
  return [...previous, ...text.split(',').map((item) => notEmpty(item.trim()))];
}

function operations(text: string, previous: OperationName[] = []): OperationName[] {
  const parsed = collectList(text).map((word) => {
    const name = OPERATIONS.find((known) => normalizeName(known) === normalizeName(word));
    if (name !== undefined) return name;
    throw new InvalidArgumentError(`It must be one of ${OPERATIONS.map(operationOption).join(', ')}.`);
  });
  return [...previous, ...parsed];
}

function patternType(text: string): AclOptions['resourcePatternType'] {
  const type = PATTERN_TYPES.find((known) => known === text.toUpperCase().replace(/^PREFIX$/, 'PREFIXED'));
  if (type === undefined) throw new InvalidArgumentError('It must be literal, prefixed, match or any.');
  return type;
}

export function aclOptions(mode: 'filter' | 'create'): Option[] {
  const isFilter = mode === 'filter';
  const patterns = isFilter
    ? 'literal, prefixed, any (default), or match for all ACLs that apply to the name'
    : 'literal (default) or prefixed';
  return [
    option('--principal <principal>', isFilter ? 'Principal that is allowed or denied' : undefined, names),
    option('--allow-principal <principal>', 'Allowed principal; bob means User:bob', names),
    option('--deny-principal <principal>', 'Denied principal', names),
    option('--operation <acl-operation>', 'Operations, such as read,describe or all', operations),
    option('--producer', 'The operations of a producer'),
    option('--consumer', 'The operations of a consumer'),
    option(
      '-t, --topic <topic>',
      "Topic; 'shop.*' is a prefix, '*' the ACL for all",
      isFilter ? topicsToMatch : collectList,
    ),
    option('-g, --group <group>', 'Group', names),
    option('--transactional-id <transactional-id>', 'Transactional id', names),
    option('--cluster', 'The cluster itself'),
    option('--delegation-token <id>', undefined, names),
    option('--user-principal <principal>', undefined, names),
    ...withAliases(option('--resource-pattern-type <acl-pattern>', patterns, patternType), '--pattern-type'),
    option('--allow-host <ip>', `Client address to allow${isFilter ? '' : ' (default: any)'}`, names),
    option('--deny-host <ip>', `Client address to deny${isFilter ? '' : ' (default: any)'}`, names),
    storedAs('operation', option('--operations <acl-operation>', undefined, operations)),
    formatOption(),
  ];
}
