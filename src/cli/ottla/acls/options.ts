/** The options that describe ACLs. They have the names of kafka-acls and rpk. */
import { InvalidArgumentError, type Option } from 'commander';
import { AclOperation, operationOption } from '../../../client/admin/security/acls.ts';
import { normalizeName } from '../../../common/base/text/closest.ts';
import { option, storedAs, withAliases } from '../../framework/options/option.ts';
import { collect, collectList, notEmpty } from '../../framework/options/values.ts';
import { type AdminOptions, formatOption } from '../admin/options.ts';

export type AclOperationName = Exclude<keyof typeof AclOperation, 'UNKNOWN'>;

const PATTERN_TYPES = ['LITERAL', 'PREFIXED', 'MATCH', 'ANY'] as const;
const OPERATIONS = Object.keys(AclOperation).filter((name): name is AclOperationName => name !== 'UNKNOWN');

type Names = readonly string[];

export interface AclOptions extends AdminOptions {
  readonly allowPrincipal?: Names;
  readonly denyPrincipal?: Names;
  readonly principal?: Names;
  readonly allowHost?: Names;
  readonly denyHost?: Names;
  readonly operation?: readonly AclOperationName[];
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

const collectNames = (text: string, previous?: string[]): string[] => collect(notEmpty(text), previous);

/**
 * Splits a filter's topics only at commas, because an existing ACL's name may contain spaces. Groups and principals may
 * contain commas, and are never split.
 */
function collectTopicFilters(text: string, previous: string[] = []): string[] {
  return [...previous, ...text.split(',').map((item) => notEmpty(item.trim()))];
}

function parseOperations(text: string, previous: AclOperationName[] = []): AclOperationName[] {
  const parsed = collectList(text).map((word) => {
    const name = OPERATIONS.find((known) => normalizeName(known) === normalizeName(word));
    if (name !== undefined) return name;
    throw new InvalidArgumentError(`It must be one of ${OPERATIONS.map(operationOption).join(', ')}.`);
  });
  return [...previous, ...parsed];
}

function parsePatternType(text: string): AclOptions['resourcePatternType'] {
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
    option('--principal <principal>', isFilter ? 'Principal that is allowed or denied' : undefined, collectNames),
    option('--allow-principal <principal>', 'Allowed principal; bob means User:bob', collectNames),
    option('--deny-principal <principal>', 'Denied principal', collectNames),
    option('--operation <acl-operation>', 'Operations, such as read,describe or all', parseOperations),
    option('--producer', 'The operations of a producer'),
    option('--consumer', 'The operations of a consumer'),
    option(
      '-t, --topic <topic>',
      "Topic; 'shop.*' is a prefix, '*' the ACL for all",
      isFilter ? collectTopicFilters : collectList,
    ),
    option('-g, --group <group>', 'Group', collectNames),
    option('--transactional-id <transactional-id>', 'Transactional id', collectNames),
    option('--cluster', 'The cluster itself'),
    option('--delegation-token <id>', undefined, collectNames),
    option('--user-principal <principal>', undefined, collectNames),
    ...withAliases(option('--resource-pattern-type <acl-pattern>', patterns, parsePatternType), '--pattern-type'),
    option('--allow-host <ip>', `Client address to allow${isFilter ? '' : ' (default: any)'}`, collectNames),
    option('--deny-host <ip>', `Client address to deny${isFilter ? '' : ' (default: any)'}`, collectNames),
    storedAs('operation', option('--operations <acl-operation>', undefined, parseOperations)),
    formatOption(),
  ];
}
