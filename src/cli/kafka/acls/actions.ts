import { createInterface } from 'node:readline';
import {
  type Acl,
  type AclFilter,
  AclOperation,
  AclPattern,
  AclPermission,
  AclResource,
  createAcls,
  deleteAcls,
  describeAcls,
} from '../../../client/admin/security/acls.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { groupBy } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { aclTable } from '../../acls/acl-table.ts';
import { aclJson, aclKey, entryText, patternText } from '../../acls/acl-text.ts';
import { aclWarnings } from '../../acls/acl-warnings.ts';
import type { ResourceEntries } from '../../acls/resource-entries.ts';
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import { printLine } from '../../framework/render.ts';
import { executionException, JavaException } from '../../java/errors.ts';
import { canPrompt, confirmDeletion, printColoured } from '../../terminal/terminal.ts';
import { type AdminActionContext, withExecutionException } from '../admin/admin-session.ts';
import { printJson } from '../output/json-output.ts';
import type { AclsCommandLine } from './options.ts';
import { patternTypeName, principalsOf, requestedAcls, resourcesOf } from './requested-acls.ts';

type AclsContext = AdminActionContext<AclsCommandLine>;

const ANY_ENTRY = { principal: null, host: null, operation: AclOperation.ANY, permissionType: AclPermission.ANY };
const ANY_RESOURCE = { resourceType: AclResource.ANY, resourceName: null, patternType: AclPattern.ANY };

function throwFirst(errors: readonly (KafkaError | undefined)[]): void {
  for (const error of errors) if (error !== undefined) throw executionException(error);
}

/** The ACLs that match one of the filters, each once. */
async function matchingAcls(admin: KafkaClient, filters: readonly AclFilter[]): Promise<Acl[]> {
  const found = new Map<string, Acl>();
  for (const filter of filters) {
    for (const acl of await withExecutionException(describeAcls(admin, filter))) found.set(aclKey(acl), acl);
  }
  return [...found.values()];
}

/** Prints a heading and a table for a person at a terminal; nothing without ACLs. */
async function printTable(io: CommandContext, heading: string, acls: readonly Acl[]): Promise<void> {
  if (acls.length > 0) printColoured(io, `${heading}\n${await aclTable(acls, io.columns)}`);
}

function entryLines(acls: readonly Acl[]): string {
  return acls.map((acl) => `\t${entryText(acl)}`).join('\n');
}

/** Runs `--add`: creates the ACLs that do not exist yet. */
export async function addAcls({ admin, line, io }: AclsContext): Promise<void> {
  const pattern = patternTypeName(line);
  if (pattern === 'ANY' || pattern === 'MATCH') {
    line.reject(`A '--resource-pattern-type' value of '${pattern}' is not valid when adding acls.`);
  }
  const requested = requestedAcls(line);
  if (requested.some(({ entries }) => entries.length === 0)) {
    line.reject('You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.');
  }
  const printIfPiped = (text: string): void => {
    if (line.output === 'text' && !io.terminal.stdout) io.stdout.write(text);
  };
  const added: Acl[] = [];
  const unchanged: Acl[] = [];
  try {
    for (const { resource, entries } of requested) {
      const existing = new Set((await matchingAcls(admin, [{ ...resource, ...ANY_ENTRY }])).map(aclKey));
      const acls = entries.map((entry) => ({ ...resource, ...entry }));
      for (const acl of acls.filter((candidate) => existing.has(aclKey(candidate)))) {
        printIfPiped(`Acl (pattern=${patternText(acl)}, entry=${entryText(acl)}) already exists.\n`);
        unchanged.push(acl);
      }
      const missing = acls.filter((acl) => !existing.has(aclKey(acl)));
      if (missing.length === 0) continue;
      printIfPiped(`Adding ACLs for resource \`${patternText(resource)}\`: \n ${entryLines(missing)}\n\n`);
      const errors = await withExecutionException(createAcls(admin, missing));
      added.push(...missing.filter((_, i) => errors[i] === undefined));
      throwFirst(errors);
    }
  } finally {
    // After a failure, too, a person must see what has changed.
    if (line.output === 'text' && io.terminal.stdout) {
      await printTable(io, 'There already:', unchanged);
      await printTable(io, 'Added:', added);
    }
  }
  if (io.terminal.stderr)
    for (const warning of aclWarnings(requested)) printLine(io, `${io.calledAs}: ${warning}`, 'stderr');
  if (line.output === 'json') printJson(io, { added: added.map(aclJson) });
}

function filtersOf({ resource, entries }: ResourceEntries): AclFilter[] {
  return (entries.length === 0 ? [ANY_ENTRY] : entries).map((entry) => ({ ...resource, ...entry }));
}

function confirmationPrompt({ resource, entries }: ResourceEntries): string {
  const where = `resource filter \`${patternText(resource)}\``;
  const acls = entries.map((entry) => ({ ...resource, ...entry }));
  const what =
    acls.length === 0 ? `delete all ACLs for ${where}` : `remove ACLs: \n ${entryLines(acls)}\n from ${where}`;
  return `Are you sure you want to ${what}? (y/n)\n`;
}

/** Reads one answer for each resource from stdin, like the releases that had `--authorizer-properties`. */
async function confirmedOnStdin(requested: readonly ResourceEntries[], io: CommandContext): Promise<AclFilter[]> {
  const answers = createInterface({ input: io.stdin })[Symbol.asyncIterator]();
  const filters: AclFilter[] = [];
  for (const each of requested) {
    io.stdout.write(confirmationPrompt(each));
    const answer = await answers.next();
    if (answer.done) throw usageError('cannot prompt for confirmation', 'Add --force.');
    if (answer.value.toLowerCase() === 'y') filters.push(...filtersOf(each));
  }
  io.stdin.destroy();
  return filters;
}

/** Fails like Kafka's tool when it has no console to prompt on. */
function failWithoutConsole(first: ResourceEntries, io: CommandContext): never {
  if (io.terminal.stderr) throw usageError('cannot prompt for confirmation', 'Add --force.');
  io.stdout.write(confirmationPrompt(first));
  throw new JavaException(
    'java.lang.NullPointerException',
    'Cannot invoke "java.io.Console.readLine()" because the return value of "java.lang.System.console()" is null',
  );
}

/** Shows the ACLs that would be removed, and asks. Returns those ACLs: one that is added meanwhile must stay. */
async function confirmedFilters(
  { admin, line, io }: AclsContext,
  requested: readonly ResourceEntries[],
): Promise<readonly AclFilter[]> {
  if (!io.terminal.stdin && line.output === 'text' && io.tool?.legacyUsages.has('--authorizer-properties'))
    return confirmedOnStdin(requested, io);
  if (!canPrompt(io) && requested[0] !== undefined) failWithoutConsole(requested[0], io);
  const acls = await matchingAcls(admin, requested.flatMap(filtersOf));
  if (acls.length === 0) return [];
  printColoured(io, await aclTable(acls, io.columns));
  await confirmDeletion(io, 'Remove these ACLs?');
  return acls;
}

/** Runs `--remove`: asks for confirmation unless `--force` is given. */
export async function removeAcls(context: AclsContext): Promise<void> {
  const { admin, line, io } = context;
  const requested = requestedAcls(line);
  const isForced = line.has('force');
  // Like Kafka's tool, --force sends a request for each resource: a controller removes at most 10,000 ACLs at once.
  const requests = isForced ? requested.map(filtersOf) : [await confirmedFilters(context, requested)];
  const removed = new Map<string, Acl>();
  for (const filters of requests)
    for (const result of filters.length === 0 ? [] : await withExecutionException(deleteAcls(admin, filters))) {
      if (result instanceof KafkaError) throw executionException(result);
      throwFirst(result.map(({ error }) => error));
      for (const { acl } of result) removed.set(aclKey(acl), acl);
    }
  if (line.output === 'json') printJson(io, { removed: [...removed.values()].map(aclJson) });
  else if (!io.terminal.stdout) return;
  else if (removed.size === 0) io.stdout.write('No ACL matches, so nothing was removed.\n');
  else if (isForced) await printTable(io, 'Removed:', [...removed.values()]);
  else io.stdout.write('Removed.\n');
}

function printBlocks(acls: readonly Acl[], io: CommandContext): void {
  for (const [pattern, block] of groupBy(acls, patternText)) {
    io.stdout.write(`Current ACLs for resource \`${pattern}\`:\n${entryLines(block)}\n\n`);
  }
}

/** Runs `--list`. */
export async function listAcls({ admin, line, io }: AclsContext): Promise<void> {
  const resources = resourcesOf(line);
  const principals = principalsOf(line, 'principal');
  const filters = (resources.length === 0 ? [ANY_RESOURCE] : resources).map((resource) => ({
    ...resource,
    ...ANY_ENTRY,
  }));
  const principalFilters = filters.flatMap((filter) => principals.map((principal) => ({ ...filter, principal })));
  const all = await matchingAcls(admin, principals.length === 0 ? filters : principalFilters);
  const acls = all.filter(({ principal }) => principals.length === 0 || principals.includes(principal));
  if (line.output === 'json') printJson(io, acls.map(aclJson));
  else if (io.terminal.stdout) {
    printColoured(io, acls.length === 0 ? 'There are no such ACLs.\n' : await aclTable(acls, io.columns));
  } else if (principals.length === 0) printBlocks(acls, io);
  else {
    for (const principal of principals) {
      printLine(io, `ACLs for principal \`${principal}\``);
      printBlocks(
        acls.filter((acl) => acl.principal === principal),
        io,
      );
    }
  }
}
