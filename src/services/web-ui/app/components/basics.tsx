import { signal, useSignal } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import type { Finding } from '../../api.ts';
import { pathTo } from '../route.ts';
import { type ConnectionState, otherWebUis } from '../server.ts';
import { formatAgo } from '../times.ts';

/** A button that copies a string to the clipboard. */
export function CopyButton({ text, label = 'Copy' }: { readonly text: string; readonly label?: string }): JSX.Element {
  const isCopied = useSignal(false);
  const copy = async (): Promise<void> => {
    await navigator.clipboard.writeText(text);
    isCopied.value = true;
    setTimeout(() => {
      isCopied.value = false;
    }, 1500);
  };
  return (
    <button type="button" class="quiet" onClick={copy}>
      {isCopied.value ? 'Copied' : label}
    </button>
  );
}

export function CopyableCommand({ text }: { readonly text: string }): JSX.Element {
  return (
    <div class="command">
      <code>{text}</code>
      <CopyButton text={text} />
    </div>
  );
}

/** A native modal dialog, which traps the focus and closes with Escape. */
export function Dialog(props: {
  readonly title: string;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}): JSX.Element {
  const element = useRef<HTMLDialogElement>(null);
  const onClose = useRef(props.onClose);
  onClose.current = props.onClose;
  // Before the next frame, so that fast typing arrives in the field.
  useLayoutEffect(() => {
    element.current?.showModal();
    // Focus the first field instead of the Close button.
    const field = element.current?.querySelector<HTMLInputElement>('input, select, textarea');
    field?.focus();
    if (field instanceof HTMLInputElement) field.select();
  }, []);
  // The `close` event comes only with the next frame, and would undo a key that has opened the dialog again.
  useLayoutEffect(() => {
    const observer = new MutationObserver(() => onClose.current());
    if (element.current !== null) observer.observe(element.current, { attributeFilter: ['open'] });
    return () => observer.disconnect();
  }, []);
  return (
    <dialog ref={element} aria-label={props.title}>
      <header>
        <h2>{props.title}</h2>
        <button type="button" class="quiet" onClick={() => element.current?.close()}>
          Close
        </button>
      </header>
      {props.children}
    </dialog>
  );
}

/** The search field above a list. The `/` shortcut focuses it. */
export function Search(props: {
  readonly label: string;
  readonly value: string;
  readonly onInput: (text: string) => void;
  readonly error?: string | undefined;
}): JSX.Element {
  return (
    <div class="search">
      <input
        type="search"
        data-search
        placeholder={props.label}
        aria-label={props.label}
        aria-invalid={props.error !== undefined}
        value={props.value}
        spellcheck={false}
        autocomplete="off"
        onInput={(event) => props.onInput(event.currentTarget.value)}
      />
      {props.error !== undefined && <p class="problem">{props.error}</p>}
    </div>
  );
}

/** The current time, updated while any `TimeAgo` is mounted. */
const now = signal(Date.now());
let mountedCount = 0;
let timer = 0;

/** The time since something happened, always up to date: `12 s ago`. */
export function TimeAgo({ ms }: { readonly ms: number }): JSX.Element {
  useEffect(() => {
    if (mountedCount++ === 0) {
      timer = window.setInterval(() => {
        now.value = Date.now();
      }, 1000);
    }
    return () => {
      if (--mountedCount === 0) clearInterval(timer);
    };
  }, []);
  return <>{formatAgo(ms, now.value)}</>;
}

/** Shown while the broker is unreachable. The last known data stays on the screen. */
export function ConnectionLostBanner({ connection }: { readonly connection: ConnectionState }): JSX.Element | null {
  if (connection !== 'lost') return null;
  return (
    <p class="lost" role="status">
      The broker is unreachable. Reconnecting…{' '}
      {otherWebUis.value.map(({ nodeId, url }) => (
        <a key={nodeId} href={url + location.pathname}>
          Open node {nodeId}{' '}
        </a>
      ))}
    </p>
  );
}

export function Loading(): JSX.Element {
  return <p class="empty faint">Loading…</p>;
}

/** The placeholder for an empty list when ACLs may hide its items. */
export function NoneVisible({ resourceType }: { readonly resourceType: 'topics' | 'groups' }): JSX.Element {
  return (
    <div class="empty">
      <h1>No visible {resourceType}</h1>
      <p>Kafka lists only the {resourceType} on which your user has the Describe permission.</p>
    </div>
  );
}

/** The placeholder for a topic, group or client that does not exist, with a link back to the list. */
export function NotFound(props: Readonly<Record<'title' | 'reason' | 'screen', string>>): JSX.Element {
  return (
    <div class="empty">
      <h1>{props.title}</h1>
      <p>
        {props.reason} <a href={pathTo(props.screen)}>All {props.screen}</a>
      </p>
    </div>
  );
}

/** Links to topics or groups, with commas between them. */
export function Links({
  screen,
  names,
}: {
  readonly screen: string;
  readonly names: readonly string[];
}): JSX.Element[] {
  return names.map((name, i) => (
    <span key={name}>
      {i > 0 && ', '}
      <a href={pathTo(screen, name)}>{name}</a>
    </span>
  ));
}

/** The reason why something could not be loaded. `useFetch` keeps retrying. */
export function LoadError({ error }: { readonly error: string }): JSX.Element {
  return (
    <p class="lost" role="status">
      {error}
    </p>
  );
}

/** Names another broker, with a link to the current screen in its web UI if its URL is known. */
export function BrokerLink({ nodeId }: { readonly nodeId: number }): JSX.Element {
  const webUi = otherWebUis.value.find((other) => other.nodeId === nodeId);
  const name = `broker ${nodeId}`;
  return webUi === undefined ? (
    <span>{name}</span>
  ) : (
    <a href={webUi.url + location.pathname + location.search}>{name}</a>
  );
}

/**
 * The findings of the doctor (ottla's diagnostic checks), each with its message (`sentence`), evidence, resource links
 * and suggested command.
 */
export function Findings({
  findings,
  hiddenCommand,
}: {
  readonly findings: readonly Finding[];
  /** A command whose output the screen already shows. */
  readonly hiddenCommand?: string;
}): JSX.Element {
  return (
    <ul class="findings">
      {findings.map((finding) => (
        <li key={`${finding.rule} ${finding.sentence}`} class={finding.severity}>
          <p>{finding.sentence}</p>
          {finding.evidence.length > 0 && <p class="faint">{finding.evidence.join(' · ')}</p>}
          <ResourceLinks about={finding.about} />
          {finding.command !== null && finding.command !== hiddenCommand && (
            <>
              <p class="faint">{finding.commandPurpose}:</p>
              <CopyableCommand text={finding.command} />
            </>
          )}
        </li>
      ))}
    </ul>
  );
}

/** Links to the topic, the group, the client and the node of a finding, except to the current screen. */
function ResourceLinks({ about }: { readonly about: Finding['about'] }): JSX.Element {
  const { topic, group, client, node } = about;
  const links = [
    topic === undefined ? undefined : { href: pathTo('topics', topic), text: `topic ${topic}` },
    group === undefined ? undefined : { href: pathTo('groups', group), text: `group ${group}` },
    client === undefined ? undefined : { href: `/clients?q=${encodeURIComponent(client)}`, text: `client ${client}` },
    node === undefined ? undefined : { href: '/cluster', text: `node ${node}` },
  ];
  return (
    <p class="subjects">
      {links.map(
        (link) =>
          link !== undefined &&
          link.href !== location.pathname && (
            <a key={link.href} href={link.href}>
              {link.text}
            </a>
          ),
      )}
    </p>
  );
}
