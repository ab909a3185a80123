import { formatList } from '../../../admin/inspect/format.ts';
import { isPattern, wildcardMatcher } from '../../../admin/inspect/wildcard.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { RegistryError } from '../../../schema-registry/errors.ts';
import { tryParseJson } from '../../../schema-registry/formats/json-text.ts';
import {
  ignoreNotFound,
  isErrorResponse,
  type SubjectsClient,
  type SubjectVersion,
} from '../../../schema-registry/subjects/subjects-client.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { prettyJson } from '../../terminal/pretty-json.ts';
import { terminalTable } from '../../terminal/terminal.ts';
import { missingError } from './missing.ts';
import {
  type RegistryUrlOptions,
  registryOptions,
  requireSubject,
  type SchemaVersionOptions,
  versionOptions,
} from './options.ts';
import { suggestOnRegistry, withRegistry } from './session.ts';

interface SubjectRow {
  readonly subject: string;
  /** The latest version; null when it cannot be read. */
  readonly version: number | null;
  readonly id: number | null;
  /** `AVRO`, `JSON` or `PROTOBUF`. */
  readonly type: string | null;
  /** Why the latest version cannot be read. */
  readonly error?: string;
}

/** The width at which a schema in JSON is wrapped, also in a pipe. */
const SCHEMA_COLUMNS = 100;

async function latestOfNamed(client: SubjectsClient, names: readonly string[], listCommand: string) {
  const latest = await client.latestOf(names);
  for (const name of names) {
    const found = latest.get(name);
    if (found instanceof RegistryError && found.status === 404) throw await missingError(client, listCommand, name);
    // Only the list can still show that an unreadable subject exists.
    if (
      found instanceof Error &&
      !(isErrorResponse(found) && (await client.firstSubjectsPage()).includes(client.fullName(name)))
    )
      throw found;
  }
  return Array.from(latest, ([name, found]) => [client.fullName(name), found] as const);
}

async function latestOfMatching(client: SubjectsClient, patterns: readonly string[]) {
  if (patterns.length === 0) return [];
  const matchers = patterns.flatMap((pattern) => [pattern, client.fullName(pattern)]).map(wildcardMatcher);
  const latestOf = (subjects: readonly string[]) =>
    client.latestOf(subjects.filter((subject) => matchers.some((matches) => matches(subject))));
  const first = await client.firstSubjectsPage();
  const [latest, rest] = await Promise.all([latestOf(first), client.remainingSubjects(first)]);
  return [...latest, ...(await latestOf(rest))];
}

async function rowsOf(client: SubjectsClient, names: readonly string[], listCommand: string): Promise<SubjectRow[]> {
  const [named, matching] = await Promise.all([
    latestOfNamed(
      client,
      names.filter((name) => !isPattern(name)),
      listCommand,
    ),
    latestOfMatching(client, names.length === 0 ? ['*'] : names.filter(isPattern)),
  ]);
  const sorted = [...new Map([...named, ...matching])].sort(([a], [b]) => (a < b ? -1 : 1));
  return sorted.map(([subject, found]) => {
    if (found instanceof Error) return { subject, version: null, id: null, type: null, error: found.message };
    return { subject, version: found.version, id: found.id, type: found.type };
  });
}

export const list = defineCommand({
  name: 'list',
  aliases: ['ls'],
  summary: 'List subjects with their latest versions',
  arguments: { '[subject...]': 'List only these subjects; * matches any text' },
  options: registryOptions,
  examples: {
    "ottla schemas list 'orders-*'": 'List the subjects of the topic orders',
    'ottla schemas list --schema-registry http://localhost:8081': 'List those of another registry',
  },
  watch: true,
  json: 'document',
  async run(names, options: RegistryUrlOptions, io) {
    const rows = await withRegistry(options, io, 'read', (client) =>
      rowsOf(client, names, suggestOnRegistry(options, io)),
    );
    const cells = rows.map(({ subject, version, id, type }) => [
      subject,
      ...[version, id, type].map((it) => String(it ?? '-')),
    ]);
    const unreadable = rows.filter(({ error }) => error !== undefined);
    const columns = io.terminal.stdout ? io.columns : undefined;
    const note = `Unknown for ${formatList(unreadable, ({ subject }) => subject)}: ${unreadable[0]?.error}`;
    const create = suggestOnRegistry(options, io, 'ottla schemas create SUBJECT FILE');
    const whenEmpty =
      names.length === 0
        ? hintText`There are no subjects. To register a schema: [[${create}]]\n`
        : 'No subject matches.\n';
    return {
      json: rows,
      view: () => (rows.length === 0 ? '' : terminalTable(['Subject', 'Version', 'ID', 'Type'], cells, columns)),
      notes: () => (rows.length === 0 ? whenEmpty : unreadable.length === 0 ? '' : `${safeLine(note)}\n`),
    };
  },
});

export const get = defineCommand({
  name: 'get',
  aliases: ['describe', 'show'],
  summary: 'Print the schema of a subject',
  arguments: { '<subject>': 'Subject, such as orders-value' },
  options: () => [versionOptions('Version to print (default: latest)'), registryOptions()],
  examples: {
    'ottla schemas get orders-value': 'Print the latest version',
    'ottla schemas get orders-value --version 1 --json': 'Print the first version with its id and references',
  },
  json: 'document',
  run: ([subjectArg], options: SchemaVersionOptions, io) =>
    withRegistry(options, io, 'read', async (client) => {
      const [subject, version] = [requireSubject(subjectArg), options.version ?? options.schemaVersion ?? 'latest'];
      const found = await ignoreNotFound(client.version(subject, version));
      if (found === undefined) throw await missingError(client, suggestOnRegistry(options, io), subject, version);
      const { schema, type, id, references } = found;
      const json: SubjectVersion = { subject: found.subject, version: found.version, id, type, schema, references };
      if (io.output === 'json') return { json };
      const pretty = prettyJson(schema, SCHEMA_COLUMNS, String) ?? '';
      io.stdout.write(`${(tryParseJson(pretty) === undefined ? schema : pretty).trimEnd()}\n`);
      const lines = [
        `${found.subject}: version ${found.version}, id ${id}, ${type}`,
        ...references.map(
          (reference) => `Reference ${reference.name}: ${reference.subject}, version ${reference.version}`,
        ),
      ];
      return { text: io.terminal.stdout ? ['', ...lines] : [] };
    }),
});
