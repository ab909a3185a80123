/** Goal: in a cluster with TLS, logins and ACLs every node serves the page and the registry, also on the registry's own port. */
import { readFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { startCluster } from '../../../../src/index.ts';
import type { ClientsEvent, Diagnosis, ServerInfoJson } from '../../../../src/services/web-ui/api.ts';
import { EventReader } from '../../../services/web-ui/event-reader.ts';
import { freePort, serve } from '../../../support/processes.ts';
import { http, open } from '../../../support/secured-http.ts';
import { until } from '../../../support/wait.ts';

const users = { admin: 'admin-secret', eve: 'eve-secret' };

test('each node changes schemas and topics, whichever node leads', { timeout: 180_000 }, async () => {
  const cluster = await startCluster({ brokers: 2, users, tls: true, acls: true });
  try {
    const { ca } = cluster.clientOptions();
    for (const [i, address] of cluster.bootstrapServers.split(',').entries()) {
      const ask = (path: string, json?: object) =>
        http(`https://${address}${path}`, { user: 'admin', ca, ...(json && { method: 'POST', json }) });
      const schema = JSON.stringify({ type: 'fixed', name: 'f', size: i + 1 });
      expect((await ask(`/subjects/s${i}/versions`, { schema })).text).toContain(`"id":${i + 1}`);
      expect(await ask('/_/topics', { name: `t${i}`, partitionCount: 2 })).toMatchObject({ status: 200 });
      await until('the page reaches the other broker', async () => {
        const { checked = [] }: Partial<Diagnosis> = JSON.parse((await ask('/_/doctor?now')).text);
        return checked.includes('all brokers answer') && checked.includes('a controller leads the cluster');
      });
      const { otherPages, connectOptions }: ServerInfoJson = JSON.parse((await ask('/_/hello')).text);
      expect(otherPages).toMatchObject([{ url: expect.stringMatching(/^https:/) }]);
      expect(readFileSync(connectOptions.split(' ').at(-1) ?? '', 'utf8')).toContain('SASL_SSL');
      expect((await http(`https://${address}/subjects`, { user: 'eve', ca })).status).toBe(403);
    }
    const [first, second] = cluster.bootstrapServers.split(',');
    const stream = await open(`https://${first}/_/clients/live`, { user: 'admin', ca });
    const events = new EventReader(Readable.toWeb(stream).getReader());
    await until('the first page lists the connections of both brokers', async () => {
      const { clients } = await events.next<ClientsEvent>('clients');
      return new Set(clients.map(({ nodeId }) => nodeId)).size === 2;
    });
    stream.destroy();
    expect((await http(`https://${second}/_/connections`, { user: 'eve', ca })).status).toBe(403);
    expect((await http(`https://${second}/metrics`, { user: 'eve', ca })).status).toBe(403);
    const rejections = await until('the first web UI reports the rejection on the second broker', async () => {
      const { findings }: Diagnosis = JSON.parse((await http(`https://${first}/_/doctor`, { user: 'admin', ca })).text);
      const found = findings.filter(({ rule }) => rule === 'not-allowed').map(({ sentence }) => sentence);
      return found.some((sentence) => sentence.includes('/metrics')) ? found : undefined;
    });
    // Both brokers have rejected the schemas.
    expect(rejections.filter((sentence) => sentence.includes('_schemas'))).toHaveLength(1);
  } finally {
    await cluster.close();
  }
});

test('the port of --schema-registry has the TLS, the users and the ACLs of the broker', async () => {
  const port = await freePort();
  const logins = Object.entries(users).flatMap((user) => ['--user', user.join(':')]);
  const broker = await serve([...logins, '--tls', '--acls', '--schema-registry', String(port)]);
  try {
    const { security } = broker.ready as unknown as { security: { caFile: string } };
    const ca = readFileSync(security.caFile, 'utf8');
    const statusOf = async (user?: string) => (await http(`https://localhost:${port}/subjects`, { user, ca })).status;
    expect([await statusOf(), await statusOf('eve'), await statusOf('admin')]).toEqual([401, 403, 200]);
    expect((await http(`http://localhost:${port}/subjects`, { user: 'admin' })).text).toContain('Use https://');
  } finally {
    await broker.stop();
  }
});
