import type { JSX } from 'preact';
import { formatCount } from '../../../../../common/base/text/counts.ts';
import type { ExplainedDeliveries, GroupDetail } from '../../../api.ts';
import { TablePanel } from '../../components/table.tsx';
import { pathTo } from '../../route.ts';

const INITIAL_ROWS = 50;

function NumberCell({ value }: { readonly value: number | null | undefined }): JSX.Element {
  return <td class="number">{value == null ? '' : formatCount(value)}</td>;
}

/** The progress of a share group in its partitions, and the records that it has in flight. */
export function SharePartitions({ group }: { readonly group: GroupDetail }): JSX.Element {
  const { deliveries } = group;
  const byName = new Map(deliveries?.partitions.map((live) => [`${live.topic} ${live.partition}`, live]));
  const hasLocks = byName.size > 0;
  return (
    <>
      <TablePanel
        title="Partitions"
        columns={[
          'Partition',
          ['Start offset', 'number'],
          ['Lag', 'number'],
          hasLocks && ['Acquired', 'number'],
          hasLocks && ['Available', 'number'],
        ]}
        items={group.partitions}
        initialRows={[INITIAL_ROWS, 'partitions']}
        row={({ topic, partition, committedOffset, lag }) => {
          const name = `${topic} ${partition}`;
          const live = byName.get(name);
          return (
            <tr key={name}>
              <td>
                <a href={pathTo('topics', topic)}>{topic}</a>-{partition}
              </td>
              <NumberCell value={live?.startOffset ?? committedOffset} />
              <NumberCell value={live === undefined ? lag : live.lockedCount + live.waitingCount} />
              {hasLocks && <NumberCell value={live?.lockedCount} />}
              {hasLocks && <NumberCell value={live?.waitingCount} />}
            </tr>
          );
        }}
      >
        {deliveries === null && (
          <p class="faint">Acquired records are shown only in the built-in web UI of an ottla broker.</p>
        )}
        {deliveries?.notes.slice(0, INITIAL_ROWS).map((note) => (
          <p key={note}>{note}</p>
        ))}
      </TablePanel>
      {deliveries !== null && deliveries.rows.length > 0 && <InFlight rows={deliveries.rows} />}
    </>
  );
}

function InFlight({ rows }: Pick<ExplainedDeliveries, 'rows'>): JSX.Element {
  return (
    <TablePanel
      title="In-flight records"
      columns={['Partition', 'Offsets', 'Deliveries', 'State']}
      items={rows}
      initialRows={[INITIAL_ROWS, 'ranges']}
      row={({ topic, partition, firstOffset, offsets, delivered, state }) => (
        <tr key={`${topic} ${partition} ${firstOffset}`}>
          <td>
            {topic}-{partition}
          </td>
          <td>
            <a href={pathTo('topics', topic, partition, firstOffset)}>{offsets}</a>
          </td>
          <td>{delivered}</td>
          <td>{state}</td>
        </tr>
      )}
    />
  );
}
