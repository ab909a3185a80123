import { isPrivatePath } from '../http/answer.ts';
import type { Mount } from '../http/mount.ts';
import { Router } from '../http/router.ts';
import { pageAccess } from './access.ts';
import { clients } from './clients/clients.ts';
import { cluster } from './cluster/cluster.ts';
import type { PageContext, PagePart } from './context.ts';
import { curves } from './curves/curves.ts';
import { doctor } from './doctor.ts';
import { withFaults } from './faults.ts';
import { flow } from './flow/flow.ts';
import { groups } from './groups/groups.ts';
import { hello } from './hello.ts';
import { records } from './records/index.ts';
import { topics } from './topics/topics.ts';

const PARTS: readonly PagePart[] = [clients, cluster, curves, doctor, flow, hello, groups, records, topics];

/** The data of the page, below `/_/`. Its files for the browser are in `assets.ts`. */
export function pageData(context: PageContext): Mount {
  return {
    owns: ({ path }) => isPrivatePath(path),
    access: pageAccess(context.terminal, context.bootstrapServers),
    handler: new Router(
      withFaults(
        context,
        PARTS.flatMap((part) => part(context)),
      ),
    ),
  };
}
