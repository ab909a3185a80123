import type { JSX } from 'preact';
import { pluralize } from '../../../../common/base/text/counts.ts';
import type { Diagnosis, Finding } from '../../api.ts';
import { Findings, LoadError } from '../components/basics.tsx';
import { useFetch } from '../server.ts';

const REFRESH_INTERVAL_MS = 5000;
const TITLES: readonly (readonly [Finding['severity'], string])[] = [
  ['problem', 'Problems'],
  ['warning', 'Warnings'],
  ['note', 'Notes'],
];

/**
 * The findings of the doctor, ottla's diagnostic checks of the cluster, its groups and clients, with suggested
 * commands.
 */
export function Doctor(): JSX.Element {
  const { value: diagnosis, errorMessage } = useFetch<Diagnosis>('/_/doctor?display', {
    refreshMs: REFRESH_INTERVAL_MS,
  });
  if (errorMessage !== undefined) return <LoadError error={errorMessage} />;
  if (diagnosis === undefined) return <p class="faint">Running checks…</p>;
  const { findings, checked, unchecked = [], headline } = diagnosis;
  return (
    <div class="doctor">
      {headline && <h1>{headline}</h1>}
      {TITLES.map(([severity, title]) => {
        const found = findings.filter((finding) => finding.severity === severity);
        if (found.length === 0) return null;
        return (
          <section key={severity} class="panel">
            <h2>
              {title} <span class="faint">{found.length}</span>
            </h2>
            <Findings findings={found} />
          </section>
        );
      })}
      <details class="panel">
        <summary>{pluralize(checked.length, 'check')} passed</summary>
        <ul class="checked">
          {checked.map((text) => (
            <li key={text}>{text}</li>
          ))}
        </ul>
      </details>
      {unchecked.length > 0 && (
        <details class="panel">
          <summary>{pluralize(unchecked.length, 'check')} skipped</summary>
          <ul class="checked">
            {unchecked.map((text) => (
              <li key={text}>{text}</li>
            ))}
          </ul>
        </details>
      )}
    </div>
  );
}
