import type { JSX } from 'preact';
import { count } from '../../../../base/text/counts.ts';
import type { ExplainedDeliveries, GroupDetail } from '../../../api.ts';
import { TableHead, useFirst } from '../../parts/table.tsx';
import { to } from '../../route.ts';

const FIRST_ROWS = 50;

function NumberCell({ value }: { readonly value: number | null | undefined }): JSX.Element {
  return <td class="number">{value == null ? '' : count(value)}</td>;
}

/** The progress of a share group in its partitions, and the records that it has in flight. */
export function SharePartitions({ group }: { readonly group: GroupDetail }): JSX.Element {
  const { deliveries } = group;
  const { shown, more } = useFirst(group.partitions, FIRST_ROWS, 'partitions');
  const byName = new Map(deliveries?.partitions.map((live) => [`${live.topic} ${live.partition}`, live]));
  const hasLocks = byName.size > 0;
  return (
    <>
      <section class="panel">
        <table class="table">
          <TableHead
            columns={[
              'Partition',
              ['Start', 'number'],
              ['Not finished', 'number'],
              hasLocks && ['Locked', 'number'],
              hasLocks && ['Waiting', 'number'],
            ]}
          />
          <tbody>
            {shown.map(({ topic, partition, committedOffset, lag }) => {
              const name = `${topic} ${partition}`;
              const live = byName.get(name);
              return (
                <tr key={name}>
                  <td>
                    <a href={to('topics', topic)}>{topic}</a> {partition}
                  </td>
                  <NumberCell value={live?.startOffset ?? committedOffset} />
                  <NumberCell value={live === undefined ? lag : live.lockedCount + live.waitingCount} />
                  {hasLocks && <NumberCell value={live?.lockedCount} />}
                  {hasLocks && <NumberCell value={live?.waitingCount} />}
                </tr>
              );
            })}
          </tbody>
        </table>
        {more}
        {deliveries === null && (
          <p class="faint">Only the page of an ottla broker can show which records are locked.</p>
        )}
        {deliveries?.notes.slice(0, FIRST_ROWS).map((note) => (
          <p key={note}>{note}</p>
        ))}
      </section>
      {deliveries !== null && deliveries.rows.length > 0 && <InFlight rows={deliveries.rows} />}
    </>
  );
}

function InFlight({ rows }: Pick<ExplainedDeliveries, 'rows'>): JSX.Element {
  const { shown, more } = useFirst(rows, FIRST_ROWS, 'ranges');
  return (
    <section class="panel" aria-label="Records in flight">
      <table class="table">
        <TableHead columns={['Partition', 'Offsets', 'Delivered', 'Now']} />
        <tbody>
          {shown.map(({ topic, partition, firstOffset, offsets, delivered, state }) => (
            <tr key={`${topic} ${partition} ${firstOffset}`}>
              <td>
                {topic} {partition}
              </td>
              <td>
                <a href={to('topics', topic, partition, firstOffset)}>{offsets}</a>
              </td>
              <td>{delivered}</td>
              <td>{state}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {more}
    </section>
  );
}
