import type { JSX } from 'preact';
import { memberName } from '../../../../../admin/doctor/member-name.ts';
import type { GroupDetail } from '../../../api.ts';
import { Action } from '../../components/action.tsx';
import { FormDialog } from '../../components/form-dialog.tsx';
import { useDialog } from '../../components/hooks.ts';
import { NameOptions } from '../../components/name.tsx';
import { pathTo } from '../../route.ts';
import { request, testApiDisabledReason } from '../../server.ts';

/** The buttons that force a rebalance or a session expiry, to test how consumers recover. */
export function ForceButtons({ group }: { readonly group: GroupDetail }): JSX.Element {
  const { groupId, members } = group;
  const dialog = useDialog<'rebalance' | 'expire'>();
  const path = `/ottla/v1${pathTo('groups', groupId)}`;
  const reason = members.length === 0 ? 'The group has no active members.' : testApiDisabledReason.value;
  return (
    <>
      <Action label="Rebalance" disabledReason={reason} onClick={dialog.opener('rebalance')} />
      <Action label="Expire member" disabledReason={reason} onClick={dialog.opener('expire')} />
      {dialog.name === 'rebalance' && (
        <FormDialog
          title={`Rebalance ${groupId}`}
          action="Start rebalance"
          onClose={dialog.close}
          onSubmit={() => request('POST', `${path}/rebalance`)}
        >
          <p>The members rejoin after their next heartbeat.</p>
        </FormDialog>
      )}
      {dialog.name === 'expire' && (
        <FormDialog
          title={`Expire a member of ${groupId}`}
          action="Expire session"
          onClose={dialog.close}
          onSubmit={(fields) => request('POST', `${path}/expire-member`, { memberId: fields.get('memberId') })}
        >
          <label>
            Member
            <select name="memberId">
              <NameOptions names={members.map((member) => [member.memberId, memberName(member, members)])} />
            </select>
          </label>
          <p>Simulates a session timeout: the member loses its partitions. A running client rejoins.</p>
        </FormDialog>
      )}
    </>
  );
}
