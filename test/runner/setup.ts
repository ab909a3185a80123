/** Runs before each test file. */
import { rmSync } from 'node:fs';
import { setDefaultAutoSelectFamilyAttemptTimeout } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers';
import { threadId } from 'node:worker_threads';
import { afterAll, afterEach, expect } from 'vitest';
import { systemClock } from '../../src/common/base/clock.ts';
import { loadTolerantClock } from '../support/load-tolerant-clock.ts';
import { killBackgroundProcesses } from '../support/processes.ts';
import { recordTestFile } from './crashes.ts';
import './kafkajs-timer.ts';
import { useHome } from './sandbox.ts';

// The product's timers and its monotonic time must agree: otherwise a session expires while its heartbeat is not yet due.
// The clock outlasts a test file, and is changed only once.
if (!('isLoadTolerant' in systemClock))
  Object.assign(systemClock, loadTolerantClock({ ...systemClock }), { isLoadTolerant: true });

// When its event loop stalls for 250 ms, Node gives up an address of localhost even though it has accepted the connection.
setDefaultAutoSelectFamilyAttemptTimeout(60_000);

// vitest keeps 100 frames of each error, and some tests cause errors by the ten thousand.
Error.stackTraceLimit = 20;

// With NODE_EXTRA_CA_CERTS, each start of Node reads all root certificates, which takes longer than most tools do. Only the
// programs that fetch packages get it back (`packageRegistryEnv`).
if (process.env['NODE_EXTRA_CA_CERTS'] !== undefined) {
  process.env['REGISTRY_CA_CERTS'] = process.env['NODE_EXTRA_CA_CERTS'];
  delete process.env['NODE_EXTRA_CA_CERTS'];
}

const { testPath = '' } = expect.getState();
recordTestFile(testPath);

const home = join(tmpdir(), `home-${process.pid}-${threadId}`);
useHome(home);
afterAll(() => rmSync(home, { recursive: true, force: true, maxRetries: 5 }));

// The next file runs in the same process, and must not inherit variables or processes.
const variables = { ...process.env };
afterAll(() => {
  killBackgroundProcesses();
  for (const name of Object.keys(process.env)) if (!(name in variables)) delete process.env[name];
  Object.assign(process.env, variables);
});

// Synchronous tests never let the event loop turn. After a minute of them, vitest takes its own messages for lost.
afterEach(() => new Promise<void>((resolve) => setImmediate(resolve)));
