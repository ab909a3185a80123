/** Goal: a listener that other machines can reach keeps the page closed, and its rejection has a kind that tools can read. */
import { expect, test } from 'vitest';
import { systemClock } from '../../src/common/base/clock.ts';
import { NO_SECURITY } from '../../src/common/security/setup/security-options.ts';
import { getJson } from '../../src/http/client.ts';
import { startNode } from '../../src/node/start-node.ts';

test('this machine gets the registry and the doctor, but not the web UI', async () => {
  const node = await startNode({
    properties: new Map([['listeners', 'PLAINTEXT://0.0.0.0:0']]),
    dataDirectory: { isEphemeral: true },
    security: {
      flags: NO_SECURITY,
      downgrade: { noUsers: false, noTls: false, noAcls: false, hasExplicitListeners: true, optionStyle: 'command' },
    },
    http: { allowsRemote: false, allowedHosts: [], command: () => 'ottla' },
  });
  try {
    const target = { address: { host: '127.0.0.1', port: node.broker.port() }, route: {}, clock: systemClock };
    const get = (path: string) => getJson(target, path, 60_000);
    expect(node.http?.url).toBeUndefined();
    const error = expect.stringContaining('Start the broker with --page');
    expect(await get('/_/hello')).toEqual({ status: 403, rejection: 'restricted', error });
    expect(await get('/topics')).toMatchObject({ status: 403, rejection: 'restricted' });
    expect(await get('/_/cluster/health')).toMatchObject({ status: 403, rejection: 'restricted' });
    expect(await get('/no-such-path')).toMatchObject({ status: 403, rejection: 'restricted' });
    expect(await get('/subjects')).toEqual({ status: 200, json: [] });
    expect(await get('/_/doctor/groups/none')).toMatchObject({ status: 200 });
  } finally {
    await node.close();
  }
});
