/** Goal: a start tells what clients need besides the address, and its piped stdout stays as released. */
import { expect, test } from 'vitest';
import { printResult } from '../../../src/cli/framework/render.ts';
import { startedResult } from '../../../src/cli/instances/started-result.ts';
import { DataHome } from '../../instances/data-home.ts';
import { TestIo } from '../../support/tool-io.ts';

const CONTAINER_LINE = 'KAFKA_BOOTSTRAP_SERVERS: host.docker.internal:7003,host.docker.internal:7004\n';

async function printStart(isTerminal: boolean): Promise<TestIo> {
  const home = new DataHome();
  const { layout, spec } = home.addCluster('lab');
  layout.writeSpec({ ...spec, nodes: spec.nodes.map((node) => ({ ...node, containerPort: 7002 + node.id })) });
  const terminal = { stdin: false, stdout: isTerminal, stderr: isTerminal };
  const io = Object.assign(new TestIo(), { env: home.env, terminal });
  await printResult(io, await startedResult('lab', 'Started', false, io, undefined));
  return io;
}

test('a terminal shows the users and the address for containers', async () => {
  const { stdout } = await printStart(true);
  expect(stdout.text).toContain('SASL users: alice; not encrypted');
  expect(stdout.text).toContain(CONTAINER_LINE);
});

test('with piped stdout, the address for containers goes to stderr', async () => {
  const { stdout, stderr } = await printStart(false);
  expect(stderr.text).toContain(CONTAINER_LINE);
  expect(stdout.text).not.toContain(CONTAINER_LINE);
});
