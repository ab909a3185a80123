import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { formatPathStep } from '../../../../../admin/inspect/search/field-names.ts';
import { formatCount } from '../../../../../common/base/text/counts.ts';
import { type JsonMember, jsonMembers } from '../../../../../common/base/text/json-members.ts';
import { unquoted } from '../../../../../common/base/text/json-reader.ts';
import { sizeText } from '../../../../../common/base/text/sizes.ts';
import type { RecordContent } from '../../../api.ts';
import { FormatBadge, HighlightedJson, Payload } from '../../components/payload.tsx';
import { pathTo, query, setQuery } from '../../route.ts';
import { ColumnToggle } from './columns.tsx';

/** Members that are shown at first, and with each click on "more". */
const MEMBERS_PER_PAGE = 100;
/** The members of a value up to this length are expanded initially. */
const AUTO_EXPAND_LENGTH = 1500;
/** The characters that a collapsed value shows. */
const PREVIEW_LENGTH = 80;
/** Limits the initial expansion, because a malicious value can be nested thousands of levels deep. */
const MAX_LEVELS = 8;
const BYTES_PER_LINE = 16;
const PLAIN_FORMATS: Readonly<Record<string, string>> = { json: 'JSON', text: 'Text' };
const VIEW_LABELS: Readonly<Record<string, string>> = { tree: 'Tree', text: 'Raw', bytes: 'Hex' };

const hasMembers = (json: string): boolean => /^\s*[{[]/.test(json);

interface TreeProps {
  readonly name?: string | number;
  /** Its name in the search language. */
  readonly path: string;
  readonly text: string;
  /** The number of levels that are expanded initially. */
  readonly levels: number;
}

/** A collapsible JSON value. Numbers keep their precision, because the text is never parsed. */
function Tree({ name, path, text, levels }: TreeProps): JSX.Element {
  const limit = useSignal(MEMBERS_PER_PAGE);
  const isExpanded = useSignal(levels > 0);
  const label = name === undefined ? null : <span class="json-name">{name}</span>;
  if (!hasMembers(text)) {
    const isString = text.startsWith('"');
    return (
      <div class="json-line">
        {label && <ColumnToggle name={path}>{name === '' ? '""' : name}</ColumnToggle>}{' '}
        <span class={isString ? 'json-string' : 'json-literal'}>{isString ? unquoted(text) : text}</span>
      </div>
    );
  }
  // A collapsed value is not scanned.
  const members: JsonMember[] = [];
  let hasMore = false;
  if (isExpanded.value) {
    for (const member of jsonMembers(text)) {
      hasMore = members.length === limit.value;
      if (hasMore) break;
      members.push(member);
    }
  }
  const preview = text.length > PREVIEW_LENGTH ? `${text.slice(0, PREVIEW_LENGTH)}…` : text;
  const isArray = text.trimStart().startsWith('[');
  return (
    <div class="json-node">
      {label && <ColumnToggle name={path} />}
      <details
        open={isExpanded.value}
        onToggle={(event) => {
          event.stopPropagation();
          isExpanded.value = event.currentTarget.open;
        }}
      >
        <summary>
          {label} <span class="faint">{members.length > 0 ? text.trimStart()[0] : preview}</span>
        </summary>
        <div class="json-members">
          {members.map((member) => (
            <Tree
              key={member.name}
              name={member.name}
              path={path + formatPathStep(member.name)}
              text={member.text}
              levels={text.length < AUTO_EXPAND_LENGTH ? levels - 1 : 0}
            />
          ))}
          {hasMore && (
            <button
              type="button"
              class="quiet"
              onClick={() => {
                limit.value += MEMBERS_PER_PAGE;
              }}
            >
              {formatCount(MEMBERS_PER_PAGE)} more
            </button>
          )}
        </div>
        {members.length > 0 && <div class="json-line faint">{isArray ? ']' : '}'}</div>}
      </details>
    </div>
  );
}

function hexOf(binary: string): string {
  return [...binary].map((char) => char.charCodeAt(0).toString(16).padStart(2, '0')).join(' ');
}

function hexLines(base64: string): string {
  const binary = atob(base64);
  const lines: string[] = [];
  for (let offset = 0; offset < binary.length; offset += BYTES_PER_LINE) {
    const part = [...binary.slice(offset, offset + BYTES_PER_LINE)];
    const hex = hexOf(part.join(''));
    const text = part.map((char) => (char >= ' ' && char <= '~' ? char : '·')).join('');
    lines.push(`${offset.toString(16).padStart(4, '0')}  ${hex.padEnd(BYTES_PER_LINE * 3)} ${text}`);
  }
  return lines.join('\n');
}

/** The available views, the default first. */
function viewsOf({ text, format }: RecordContent): readonly string[] {
  if (text === null) return ['bytes'];
  return format === 'text' ? ['text', 'bytes'] : ['tree', 'text', 'bytes'];
}

/** The value of a record as a tree, as text, or as bytes. */
export function ContentView({ content }: { readonly content: RecordContent }): JSX.Element {
  const { text, base64, format, sizeBytes, isCut: isTruncated, schema, problem, message } = content;
  const views = viewsOf(content);
  const requestedView = query.value.get('view') ?? '';
  const view = views.includes(requestedView) ? requestedView : views[0];
  return (
    <>
      <div class="tools">
        <h2>Value</h2>
        <FormatBadge format={format} />
        <span class="faint">{[message ?? PLAIN_FORMATS[format] ?? [], sizeText(sizeBytes)].flat().join(', ')}</span>
        {schema !== null && (
          <a href={`${pathTo('schema-registry', schema.subject ?? '')}?version=${schema.version}`}>
            {schema.subject}
            {schema.version !== null && `, version ${schema.version}`}
          </a>
        )}
        <span class="space" />
        {views.length > 1 && (
          <div class="tools">
            {views.map((name) => (
              <button
                key={name}
                type="button"
                class="quiet"
                aria-pressed={name === view}
                onClick={() => setQuery('view', name === views[0] ? '' : name)}
              >
                {VIEW_LABELS[name]}
              </button>
            ))}
          </div>
        )}
      </div>
      {problem !== null && <p class="problem">{problem}</p>}
      {view === 'tree' && hasMembers(text ?? '') && (
        <p class="faint column-hint">Click a field or header name to show it as a column.</p>
      )}
      <div class="content">
        {view === 'tree' && <Tree key={base64} path="value" text={text ?? ''} levels={MAX_LEVELS} />}
        {view === 'text' && <pre>{format === 'text' ? text : <HighlightedJson text={text ?? ''} />}</pre>}
        {view === 'bytes' && <pre class="bytes">{hexLines(base64)}</pre>}
      </div>
      {isTruncated && <p class="faint">Truncated. Export has the whole record.</p>}
    </>
  );
}

/** A key or a header value in one line. */
export function InlineContent({ content }: { readonly content: RecordContent | null }): JSX.Element {
  if (content === null) return <span class="faint">null</span>;
  const { text, base64, format } = content;
  return <Payload text={text ?? hexOf(atob(base64))} format={format} />;
}

/** A key with fields expands to their tree. */
export function KeyContent({ content }: { readonly content: RecordContent | null }): JSX.Element {
  const line = <InlineContent content={content} />;
  if (!content?.text || content.format === 'text' || !hasMembers(content.text)) return line;
  return (
    <details>
      <summary title="Show the fields of the key">{line}</summary>
      <div class="content">
        <Tree key={content.base64} path="key" text={content.text} levels={MAX_LEVELS} />
      </div>
    </details>
  );
}
