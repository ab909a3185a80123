import { type ComponentType, type JSX, render } from 'preact';
import { useEffect } from 'preact/hooks';
import { messageOf } from '../../../common/base/errors.ts';
import { plural, pluralize } from '../../../common/base/text/counts.ts';
import type { ClusterHealth, Diagnosis, ServerInfo, ServerInfoJson } from '../api.ts';
import { Dialog } from './components/basics.tsx';
import { useDialog } from './components/hooks.ts';
import { bindings, listenToKeys, useKeys } from './keys.ts';
import { interceptLinkClicks, navigate, pathSegments, query } from './route.ts';
import { FaultBadge } from './screens/faults.tsx';
import { SearchHelp } from './screens/records/search-help.tsx';
import { prefetchRecords } from './screens/records/use-records.ts';
import { readView } from './screens/records/view.ts';
import { SCREENS, screenPath } from './screens.ts';
import {
  closePrefetchedStream,
  diagnosis,
  faults,
  otherWebUis,
  readOnlyReason,
  request,
  testApiDisabledReason,
  useFetch,
} from './server.ts';
import { watchMidnight } from './times.ts';

const BADGE_REFRESH_MS = 15_000;
/** A paused broker accepts a request and never responds. */
const HEALTH_TIMEOUT_MS = 6000;
const HEALTH_PATH = '/_/cluster/health';
const MAX_NAMED_BROKERS = 3;
const CONNECTING_MESSAGE_DELAY_MS = 1000;

/** The number of problems that the doctor has found, shown on every screen. */
function useProblemCount(): number {
  useEffect(() => {
    const poll = async (): Promise<void> => {
      if (document.hidden) return;
      diagnosis.value = await request<Diagnosis>('GET', '/_/doctor?display').catch(() => diagnosis.value);
    };
    // Delayed, so that the initial screen loads first.
    const first = setTimeout(poll, 1500);
    const timer = setInterval(poll, BADGE_REFRESH_MS);
    return () => {
      clearTimeout(first);
      clearInterval(timer);
    };
  }, []);
  return diagnosis.value.findings.filter(({ severity }) => severity === 'problem').length;
}

function healthProblem({ downBrokers: ids, hasController }: ClusterHealth): string | undefined {
  if (ids.length === 0) return hasController ? undefined : 'No active controller';
  if (ids.length > MAX_NAMED_BROKERS) return `${pluralize(ids.length, 'broker')} down`;
  return `${plural(ids.length, 'Broker')} ${ids.join(', ')} down`;
}

/** Undefined when the server rejects the request, such as after a changed password. That says nothing about the brokers. */
function loadHealth(): Promise<ClusterHealth | undefined> {
  return request<ClusterHealth>('GET', HEALTH_PATH, undefined, HEALTH_TIMEOUT_MS).catch((error: Error) =>
    Number(error.cause) < 500 ? undefined : Promise.reject(error),
  );
}

/** The badge in the header while a broker is down. */
function BrokerBadge({ isEmbedded }: Pick<ServerInfo, 'isEmbedded'>): JSX.Element {
  const { value: health, errorMessage } = useFetch(HEALTH_PATH, {
    load: loadHealth,
    refreshMs: isEmbedded ? 2000 : 5000,
  });
  const problem =
    errorMessage === undefined ? health && healthProblem(health) : `${isEmbedded ? 'Broker' : 'Cluster'} unreachable`;
  return (
    <p aria-live="polite">
      {problem !== undefined && (
        <a class="badge broker-mark" href="/cluster" title={errorMessage}>
          {problem}
        </a>
      )}
    </p>
  );
}

function KeysHelp({ onClose }: { readonly onClose: () => void }): JSX.Element {
  const seen = new Set<string>();
  const active = bindings.value.filter(({ keys }) => !seen.has(keys) && seen.add(keys));
  return (
    <Dialog title="Keyboard shortcuts" onClose={onClose}>
      <dl class="keys">
        {active.map(({ keys, description }) => (
          <div key={keys}>
            <dt>
              <kbd>{keys}</kbd>
            </dt>
            <dd>{description}</dd>
          </div>
        ))}
      </dl>
      {screenPath(pathSegments.value) === 'records' && (
        <section class="help-section">
          <h2>Search syntax</h2>
          <SearchHelp />
        </section>
      )}
    </Dialog>
  );
}

function Brand({ serverInfo }: { readonly serverInfo: ServerInfo }): JSX.Element {
  return (
    <p class="brand">
      <svg viewBox="0 0 16 16" aria-hidden="true">
        <path d="M2.5 3.5h11M2.5 8h7M2.5 12.5h3" />
      </svg>
      <strong title={`ottla ${serverInfo.version}`}>ottla</strong>
      {serverInfo.name !== null && (
        <span class="instance-name" title={serverInfo.name}>
          {serverInfo.name}
        </span>
      )}
      {serverInfo.readOnlyProfile !== null && (
        <span class="badge neutral" title={readOnlyReason.value}>
          read-only
        </span>
      )}
    </p>
  );
}

function App({ serverInfo }: { readonly serverInfo: ServerInfo }): JSX.Element {
  const dialog = useDialog<'keys'>();
  const problems = useProblemCount();
  const screens = SCREENS.filter(({ isShown }) => isShown(serverInfo));
  const name = screenPath(pathSegments.value);
  const currentScreen = screens.find((screen) => screen.path === name) ?? screens[0];
  const hasFaultsTab = serverInfo.allowsControl || name === 'faults' || (faults.value?.length ?? 0) > 0;
  const tabs = screens.filter(({ path }) => path !== 'faults' || hasFaultsTab);
  useKeys([
    { keys: '/', description: 'Search', run: () => document.querySelector<HTMLInputElement>('[data-search]')?.focus() },
    { keys: '?', description: 'Show the shortcuts', run: dialog.opener('keys') },
    ...tabs.map(({ path, title, key }) => ({
      keys: `g ${key}`,
      description: `Go to ${title}`,
      run: () => navigate(`/${path}`),
    })),
  ]);
  const Screen = currentScreen?.component as ComponentType<{ readonly serverInfo: ServerInfo }>;
  useEffect(() => {
    // A connection id is meaningless in the title.
    const names = currentScreen?.path === 'clients' ? [] : pathSegments.value.slice(1).filter((part) => part !== '');
    const instance =
      (serverInfo.name ?? serverInfo.bootstrapServers) + (serverInfo.readOnlyProfile === null ? '' : ' (read-only)');
    document.title = [...names.reverse(), currentScreen?.title, instance, 'ottla'].join(' · ');
  }, [pathSegments.value.join('/')]);
  return (
    <>
      <header class="bar">
        <Brand serverInfo={serverInfo} />
        <nav aria-label="Screens">
          {tabs.map(({ path, title }) => (
            <a
              key={path}
              href={`/${path === 'records' ? '' : path}`}
              aria-current={path === currentScreen?.path ? 'page' : undefined}
            >
              {title}
              {path === 'doctor' && problems > 0 && <span class="badge">{problems}</span>}
            </a>
          ))}
        </nav>
        <BrokerBadge isEmbedded={serverInfo.isEmbedded} />
        {serverInfo.isEmbedded && <FaultBadge />}
        <p class="where" title={`Bootstrap servers: ${serverInfo.bootstrapServers}`}>
          {serverInfo.bootstrapServers}
        </p>
      </header>
      <main>
        {(pathSegments.value[1] ?? '') === '' && <h1 class="unseen">{currentScreen?.title}</h1>}
        <Screen serverInfo={serverInfo} />
      </main>
      {dialog.name === 'keys' && <KeysHelp onClose={dialog.close} />}
    </>
  );
}

async function start(): Promise<void> {
  if (screenPath(pathSegments.value) === 'records') prefetchRecords(readView(query.value));
  // `ottla ui` needs a few seconds to detect that its cluster is unreachable.
  const connectingTimer = setTimeout(
    () => render(<p class="empty faint">Connecting to the broker…</p>, document.body),
    CONNECTING_MESSAGE_DELAY_MS,
  );
  for (;;) {
    try {
      const json = await request<ServerInfoJson>('GET', '/_/hello');
      const serverInfo: ServerInfo = { ...json, isEmbedded: json.isInside, otherWebUis: json.otherPages };
      clearTimeout(connectingTimer);
      otherWebUis.value = serverInfo.otherWebUis;
      if (serverInfo.readOnlyProfile !== null)
        readOnlyReason.value = `The profile ${serverInfo.readOnlyProfile} is read-only.`;
      if (!serverInfo.allowsControl) testApiDisabledReason.value = 'Requires --allow-control at broker start.';
      interceptLinkClicks();
      listenToKeys();
      watchMidnight();
      render(<App serverInfo={serverInfo} />, document.body);
      return;
    } catch (error) {
      clearTimeout(connectingTimer);
      render(<p class="lost">{messageOf(error)}</p>, document.body);
    } finally {
      closePrefetchedStream();
    }
    await new Promise((resolve) => setTimeout(resolve, 2000));
  }
}

// With credentials in the URL, browsers reject fetch and pushState. They cache the credentials, so reload without them.
const pageUrl = new URL(document.URL);
if (pageUrl.username === '' && pageUrl.password === '') void start();
else location.replace(pageUrl.origin + pageUrl.pathname + pageUrl.search);
