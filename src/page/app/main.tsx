import { useSignal } from '@preact/signals';
import { type ComponentType, type JSX, render } from 'preact';
import { useEffect } from 'preact/hooks';
import { messageOf } from '../../base/errors.ts';
import type { Diagnosis, Hello } from '../api.ts';
import { bindings, listenToKeys, useKeys } from './keys.ts';
import { Dialog } from './parts/basics.tsx';
import { useDialog } from './parts/hooks.ts';
import { followLinks, go, parts, query } from './route.ts';
import { FaultMark } from './screens/faults.tsx';
import { askEarlyForRecords } from './screens/records/state.ts';
import { SCREENS, screenPath } from './screens.ts';
import { closeEarly, noControlReason, otherPages, readOnlyReason, request } from './server.ts';

const BADGE_MS = 15_000;
const SLOW_MS = 1000;

/** The number of problems that the doctor has found, shown on every screen. */
function useProblemCount(): number {
  const problems = useSignal(0);
  useEffect(() => {
    const look = async (): Promise<void> => {
      if (document.hidden) return;
      const diagnosis = await request<Diagnosis>('GET', '/_/doctor?display').catch(() => undefined);
      if (diagnosis !== undefined) {
        problems.value = diagnosis.findings.filter(({ severity }) => severity === 'problem').length;
      }
    };
    // The first screen comes before the badge.
    const first = setTimeout(look, 1500);
    const timer = setInterval(look, BADGE_MS);
    return () => {
      clearTimeout(first);
      clearInterval(timer);
    };
  }, []);
  return problems.value;
}

function KeysHelp({ onClose }: { readonly onClose: () => void }): JSX.Element {
  const seen = new Set<string>();
  const active = bindings.value.filter(({ keys }) => !seen.has(keys) && seen.add(keys));
  return (
    <Dialog title="Keyboard shortcuts" onClose={onClose}>
      <dl class="keys">
        {active.map(({ keys, does }) => (
          <div key={keys}>
            <dt>
              <kbd>{keys}</kbd>
            </dt>
            <dd>{does}</dd>
          </div>
        ))}
      </dl>
    </Dialog>
  );
}

function Brand({ hello }: { readonly hello: Hello }): JSX.Element {
  return (
    <p class="brand">
      <svg viewBox="0 0 16 16" aria-hidden="true">
        <path d="M2.5 3.5h11M2.5 8h7M2.5 12.5h3" />
      </svg>
      <strong title={`ottla ${hello.version}`}>ottla</strong>
      {hello.name !== null && (
        <span class="instance-name" title={hello.name}>
          {hello.name}
        </span>
      )}
      {hello.readOnlyProfile !== null && (
        <span class="badge neutral" title={readOnlyReason.value}>
          read-only
        </span>
      )}
    </p>
  );
}

function App({ hello }: { readonly hello: Hello }): JSX.Element {
  const dialog = useDialog<'keys'>();
  const problems = useProblemCount();
  const screens = SCREENS.filter(({ isShown }) => isShown(hello));
  const name = screenPath(parts.value);
  const present = screens.find((screen) => screen.path === name) ?? screens[0];
  useKeys([
    { keys: '/', does: 'Search', run: () => document.querySelector<HTMLInputElement>('[data-search]')?.focus() },
    { keys: '?', does: 'Show the shortcuts', run: dialog.opener('keys') },
    ...screens.map(({ path, title, key }) => ({ keys: `g ${key}`, does: `Go to ${title}`, run: () => go(`/${path}`) })),
  ]);
  const Screen = present?.component as ComponentType<{ readonly hello: Hello }>;
  useEffect(() => {
    // A connection id is meaningless in the title.
    const names = present?.path === 'clients' ? [] : parts.value.slice(1).filter((part) => part !== '');
    const instance = (hello.name ?? hello.bootstrapServers) + (hello.readOnlyProfile === null ? '' : ' (read-only)');
    document.title = [...names.reverse(), present?.title, instance, 'ottla'].join(' · ');
  }, [parts.value.join('/')]);
  return (
    <>
      <header class="bar">
        <Brand hello={hello} />
        <nav aria-label="Screens">
          {screens.map(({ path, title }) => (
            <a
              key={path}
              href={`/${path === 'records' ? '' : path}`}
              aria-current={path === present?.path ? 'page' : undefined}
            >
              {title}
              {path === 'doctor' && problems > 0 && <span class="badge">{problems}</span>}
            </a>
          ))}
        </nav>
        {hello.isInside && <FaultMark />}

        <p class="where" title={`Bootstrap servers: ${hello.bootstrapServers}`}>
          {hello.bootstrapServers}
        </p>
      </header>
      <main>
        {(parts.value[1] ?? '') === '' && <h1 class="unseen">{present?.title}</h1>}
        <Screen hello={hello} />
      </main>
      {dialog.name === 'keys' && <KeysHelp onClose={dialog.close} />}
    </>
  );
}

async function start(): Promise<void> {
  if (screenPath(parts.value) === 'records') askEarlyForRecords(query.value.get('q') ?? '');
  // `ottla ui` needs a few seconds to detect that its cluster is unreachable.
  const slow = setTimeout(() => render(<p class="empty faint">Connecting to the broker…</p>, document.body), SLOW_MS);
  for (;;) {
    try {
      const hello = await request<Hello>('GET', '/_/hello');
      clearTimeout(slow);
      otherPages.value = hello.otherPages;
      if (hello.readOnlyProfile !== null) readOnlyReason.value = `The profile ${hello.readOnlyProfile} is read-only.`;
      if (!hello.allowsControl) noControlReason.value = 'Requires --allow-control at broker start.';
      followLinks();
      listenToKeys();
      render(<App hello={hello} />, document.body);
      return;
    } catch (error) {
      clearTimeout(slow);
      render(<p class="lost">{messageOf(error)}</p>, document.body);
    } finally {
      closeEarly();
    }
    await new Promise((resolve) => setTimeout(resolve, 2000));
  }
}

// With credentials in the URL, browsers reject fetch and pushState. They cache the credentials, so reload without them.
const opened = new URL(document.URL);
if (opened.username === '' && opened.password === '') void start();
else location.replace(opened.origin + opened.pathname + opened.search);
