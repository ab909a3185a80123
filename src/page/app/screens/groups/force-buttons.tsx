import type { JSX } from 'preact';
import { memberName } from '../../../../doctor/member-name.ts';
import type { GroupDetail } from '../../../api.ts';
import { FormDialog } from '../../parts/form-dialog.tsx';
import { useDialog } from '../../parts/hooks.ts';
import { NameOptions } from '../../parts/name.tsx';
import { to } from '../../route.ts';
import { request } from '../../server.ts';

/** The buttons that disturb the members of a group, to see how they cope. */
export function ForceButtons({ group }: { readonly group: GroupDetail }): JSX.Element {
  const { groupId, members } = group;
  const dialog = useDialog<'rebalance' | 'expire'>();
  const path = `/ottla/v1${to('groups', groupId)}`;
  return (
    <>
      <button type="button" onClick={dialog.opener('rebalance')}>
        Rebalance
      </button>
      <button type="button" onClick={dialog.opener('expire')}>
        Expire a member
      </button>
      {dialog.name === 'rebalance' && (
        <FormDialog
          title={`Rebalance ${groupId}`}
          action="Start the rebalance"
          needsControl
          onClose={dialog.close}
          onSubmit={() => request('POST', `${path}/rebalance`)}
        >
          <p>The members learn of it with their next heartbeat.</p>
        </FormDialog>
      )}
      {dialog.name === 'expire' && (
        <FormDialog
          title={`Expire a member of ${groupId}`}
          action="End its session"
          needsControl
          onClose={dialog.close}
          onSubmit={(fields) => request('POST', `${path}/expire-member`, { memberId: fields.get('memberId') })}
        >
          <label>
            Member
            <select name="memberId">
              <NameOptions names={members.map((member) => [member.memberId, memberName(member, members)])} />
            </select>
          </label>
          <p>It loses its partitions as if it had sent no heartbeat. A client that runs joins again.</p>
        </FormDialog>
      )}
    </>
  );
}
