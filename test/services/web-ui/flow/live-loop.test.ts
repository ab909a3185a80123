/** Goal: a live screen goes on soon after an update that has waited for a dead broker. */
import { expect, test } from 'vitest';
import type { EventStream } from '../../../../src/http/route.ts';
import type { WebUiContext } from '../../../../src/services/web-ui/context.ts';
import { LiveLoop } from '../../../../src/services/web-ui/live-loop.ts';
import { ManualClock } from '../../../support/clock.ts';

test('an update of five seconds is not followed by a pause of fifty', async () => {
  const clock = new ManualClock();
  let updateCount = 0;
  const loop = new LiveLoop({ clock } as unknown as WebUiContext, async () => {
    if (updateCount++ === 0) clock.advance(5000);
  });
  loop.add({ onClose: () => {} } as unknown as EventStream);
  await expect.poll(() => clock.timerCount).toBe(1);
  clock.advance(4000);
  expect(updateCount).toBe(2);
});
