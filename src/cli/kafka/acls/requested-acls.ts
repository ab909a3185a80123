import {
  AclOperation,
  AclPattern,
  AclPermission,
  AclResource,
  aclName,
  CLUSTER_NAME,
  OPERATIONS_BY_RESOURCE,
  type Operation,
  type ResourceType,
} from '../../../client/admin/security/acls.ts';
import type { RequestedAclEntry, ResourceEntries, ResourceFilter } from '../../acls/resource-entries.ts';
import { illegalArgument } from '../../java/errors.ts';
import { parsePrincipal } from '../../java/principal.ts';
import { JoptError } from '../parsers/jopt-error.ts';
import type { AclsCommandLine } from './options.ts';

const CLUSTER: ResourceFilter = {
  resourceType: AclResource.CLUSTER,
  resourceName: CLUSTER_NAME,
  patternType: AclPattern.LITERAL,
};

/** The name of the pattern type. Throws JoptError for an unknown type. */
export function patternTypeName(line: AclsCommandLine): keyof typeof AclPattern {
  const text = line.valueOf('resource-pattern-type') ?? 'LITERAL';
  const name = (['ANY', 'MATCH', 'LITERAL', 'PREFIXED'] as const).find((known) => known === text.toUpperCase());
  if (name !== undefined) return name;
  throw new JoptError(
    'OptionArgumentConversionException',
    `Cannot parse argument '${text}' of option resource-pattern-type`,
  );
}

/** The principals of an option. Throws JavaException for an invalid one. */
export function principalsOf(
  line: AclsCommandLine,
  option: 'allow-principal' | 'deny-principal' | 'principal',
): string[] {
  return [...new Set(line.explicitValuesOf(option).map(parsePrincipal))];
}

const RESOURCE_OPTIONS = {
  topic: 'TOPIC',
  group: 'GROUP',
  'transactional-id': 'TRANSACTIONAL_ID',
  'delegation-token': 'DELEGATION_TOKEN',
  'user-principal': 'USER',
} as const;

/** The resources that the command line names. */
export function resourcesOf(line: AclsCommandLine): ResourceFilter[] {
  const pattern = patternTypeName(line);
  const patternType = AclPattern[pattern];
  const resources: ResourceFilter[] = [];
  for (const [option, type] of Object.entries(RESOURCE_OPTIONS) as [keyof typeof RESOURCE_OPTIONS, ResourceType][]) {
    // Kafka trims every name but a transactional id.
    const names = line.explicitValuesOf(option).map((text) => (type === 'TRANSACTIONAL_ID' ? text : text.trim()));
    for (const name of new Set(names)) {
      resources.push({ resourceType: AclResource[type], resourceName: name, patternType });
    }
    if (option === 'topic' && pattern === 'LITERAL' && line.count('cluster', 'idempotent') > 0) resources.push(CLUSTER);
  }
  return resources;
}

function requiredResources(line: AclsCommandLine): ResourceFilter[] {
  const resources = resourcesOf(line);
  if (resources.length === 0) {
    line.reject(
      'You must provide at least one resource: --topic <topic> or --cluster or --group <group> or ' +
        '--delegation-token <Delegation Token ID>',
    );
  }
  return resources;
}

type OperationName = keyof typeof AclOperation;

/** Parses an operation name (`Read`, `describeConfigs`); UNKNOWN for anything else. */
function operationName(text: string): OperationName {
  const names = Object.keys(AclOperation) as OperationName[];
  return names.find((name) => name.replaceAll('_', '') === text.toUpperCase()) ?? 'UNKNOWN';
}

function entriesFor(line: AclsCommandLine, operations: readonly OperationName[]): RequestedAclEntry[] {
  const permissionOptions = [
    ['allow-principal', 'allow-host', 'ALLOW'],
    ['deny-principal', 'deny-host', 'DENY'],
  ] as const;
  return permissionOptions.flatMap(([principalOption, hostOption, permission]) => {
    const principals = principalsOf(line, principalOption);
    const hostArgs = line.explicitValuesOf(hostOption).map((host) => host.trim());
    const hosts = hostArgs.length > 0 ? [...new Set(hostArgs)] : ['*'];
    return principals.flatMap((principal) =>
      operations.flatMap((operation) =>
        hosts.map((host) => ({
          principal,
          host,
          operation: AclOperation[operation],
          permissionType: AclPermission[permission],
        })),
      ),
    );
  });
}

function byType(resources: readonly ResourceFilter[], type: ResourceType): ResourceFilter[] {
  return resources.filter(({ resourceType }) => resourceType === AclResource[type]);
}

function checkOperations(line: AclsCommandLine, requested: readonly ResourceEntries[]): void {
  for (const { resource, entries } of requested) {
    const type = aclName(AclResource, resource.resourceType) as ResourceType;
    const valid: (Operation | 'ALL')[] = [...OPERATIONS_BY_RESOURCE[type], 'ALL'];
    if (entries.some(({ operation }) => !valid.some((name) => AclOperation[name] === operation))) {
      line.reject(`ResourceType ${type} only supports operations [${valid.join(', ')}]`);
    }
  }
}

/** The ACLs that `--add` or `--remove` specify. Exits with the usage text when the options conflict. */
export function requestedAcls(line: AclsCommandLine): ResourceEntries[] {
  const requested = new Map<string, ResourceEntries>();
  const add = (resources: readonly ResourceFilter[], entries: readonly RequestedAclEntry[]) => {
    for (const resource of resources) {
      const key = JSON.stringify(resource);
      const existing = requested.get(key)?.entries ?? [];
      const isNew = (entry: RequestedAclEntry) =>
        !existing.some((other) => JSON.stringify(other) === JSON.stringify(entry));
      requested.set(key, { resource, entries: [...existing, ...entries.filter(isNew)] });
    }
  };
  if (!line.has('producer') && !line.has('consumer')) {
    const operations = line.valuesOf('operation').map((text) => operationName(text.trim()));
    const entries = entriesFor(line, [...new Set(operations)]);
    if (entries.length > 0 && operations.includes('ANY')) throw illegalArgument('operation must not be ANY');
    add(requiredResources(line), entries);
  }
  if (line.has('producer')) {
    const resources = requiredResources(line);
    add(byType(resources, 'TOPIC'), entriesFor(line, ['WRITE', 'DESCRIBE', 'CREATE']));
    add(byType(resources, 'TRANSACTIONAL_ID'), entriesFor(line, ['WRITE', 'DESCRIBE']));
    if (line.has('idempotent')) add([CLUSTER], entriesFor(line, ['IDEMPOTENT_WRITE']));
  }
  if (line.has('consumer')) {
    const resources = requiredResources(line);
    add(byType(resources, 'TOPIC'), entriesFor(line, ['READ', 'DESCRIBE']));
    add(byType(resources, 'GROUP'), entriesFor(line, ['READ']));
  }
  const all = [...requested.values()];
  checkOperations(line, all);
  return all;
}
