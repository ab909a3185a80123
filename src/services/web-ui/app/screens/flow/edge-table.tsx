import type { JSX } from 'preact';
import { approxPrefix, formatCount } from '../../../../../common/base/text/counts.ts';
import type { FlowEdge, FlowEvent } from '../../../flow/api.ts';
import { TablePanel } from '../../components/table.tsx';
import { pathTo } from '../../route.ts';
import { isUnhealthy } from './graph.ts';
import { applicationHref, edgesHref, problemOf } from './labels.ts';

const INITIAL_ROWS = 200;

/** The flow graph as a table: one row for each edge, those with problems first. */
export function EdgeTable({
  flow,
  edges,
}: {
  readonly flow: FlowEvent;
  readonly edges: readonly FlowEdge[];
}): JSX.Element {
  const applications = new Map(flow.applications.map((application) => [application.id, application]));
  const row = (edge: FlowEdge): JSX.Element => {
    const { kind, topic, group, recordsPerSecond, lag, stuck, faults } = edge;
    const application = applications.get(edge.application);
    const href = application && applicationHref(application);
    const reason = stuck ?? problemOf(edge);
    const problem = [...(reason === undefined ? [] : [reason]), ...faults.map((id) => `fault ${id}`)];
    return (
      <tr key={JSON.stringify([edge.application, kind, topic, group])}>
        <td>{href === undefined ? application?.name : <a href={href}>{application?.name}</a>}</td>
        <td>
          {kind === 'write' ? 'produces to' : 'consumes'} <a href={pathTo('topics', topic)}>{topic}</a>
          {problem.length > 0 && (
            <a class="flow-reason problem" href={edgesHref([edge])}>
              {problem.join(', ')}
            </a>
          )}
        </td>
        <td class="wide">{group !== null && <a href={pathTo('groups', group)}>{group}</a>}</td>
        <td class="number">{edge.isRateUnknown ? '…' : `${formatCount(recordsPerSecond)}/s`}</td>
        <td class="number">{lag !== null && approxPrefix(edge.isLagEstimate) + formatCount(lag)}</td>
      </tr>
    );
  };
  return (
    <TablePanel
      class="panel flow-edges"
      label="The flow as a table"
      columns={['Application', 'Topic', ['Group', 'wide'], ['Rate', 'number'], ['Lag', 'number']]}
      items={[...edges].sort((a, b) => Number(isUnhealthy(b)) - Number(isUnhealthy(a)))}
      initialRows={[INITIAL_ROWS, 'rows']}
      row={row}
    />
  );
}
