import type { JSX } from 'preact';
import { counted } from '../../../base/text/counts.ts';
import { quietHeadline } from '../../../inspect/verdict/kinds.ts';
import type { Diagnosis, Finding, Hello } from '../../api.ts';
import { Failed, Findings } from '../parts/basics.tsx';
import { useAnswer } from '../server.ts';

const EXAMINE_MS = 5000;
const TITLES: readonly (readonly [Finding['severity'], string])[] = [
  ['problem', 'Does not work'],
  ['warning', 'Worth a look'],
  ['note', 'Good to know'],
];

/** Everything that is wrong with the cluster, its groups and clients, with the commands that mend it. */
export function Doctor({ hello }: { readonly hello: Hello }): JSX.Element {
  const { value: diagnosis, problem } = useAnswer<Diagnosis>('/_/doctor', { everyMs: EXAMINE_MS });
  if (problem !== undefined) return <Failed problem={problem} />;
  if (diagnosis === undefined) return <p class="faint">Examining the cluster…</p>;
  const { findings, checked } = diagnosis;
  const isWell = findings.every(({ severity }) => severity === 'note');
  return (
    <div class="doctor">
      {isWell && <h1>{quietHeadline(findings)}</h1>}
      {TITLES.map(([severity, title]) => {
        const found = findings.filter((finding) => finding.severity === severity);
        if (found.length === 0) return null;
        return (
          <section key={severity} class="panel">
            <h2>{title}</h2>
            <Findings findings={found} />
          </section>
        );
      })}
      <details class="panel">
        <summary>{counted(checked.length, 'check')} passed</summary>
        <ul class="checked">
          {checked.map((text) => (
            <li key={text}>{text}</li>
          ))}
        </ul>
        {!hello.isInside && (
          <p class="faint">A page that an ottla broker serves itself also sees what its clients do wrong.</p>
        )}
      </details>
    </div>
  );
}
