/** Measures 1,000 SCRAM logins, each on a new connection. The client derives its keys once, so the broker's work counts. */
import { SCRAM_MODULE } from '../../src/common/security/sasl/jaas.ts';
import { freePort } from '../../test/support/processes.ts';
import { connectTo } from '../../test/support/raw-client.ts';
import { addScramUser, scramAuthenticate } from '../../test/support/raw-sasl.ts';
import { median, type Row, type System, startBroker, systems } from '../support.ts';

const LOGINS = 1000;
/** Kafka's default backlog is 50; more at once would measure the retries of TCP. */
const AT_ONCE = 20;
const MECHANISM = 'SCRAM-SHA-512';

interface Cost {
  readonly wallMs: number;
  readonly cpuMs: number;
}

async function logInMany(address: string): Promise<void> {
  const logInOneByOne = async (): Promise<void> => {
    for (let i = 0; i < LOGINS / AT_ONCE; i++) {
      const connection = await connectTo(address);
      const { errorCode } = await scramAuthenticate(connection, MECHANISM, 'alice', 'secret');
      connection.close();
      if (errorCode !== 0) throw new Error(`a login failed with ${errorCode}`);
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, logInOneByOne));
}

/** The cost of the first thousand logins, and of a thousand after both compilers have warmed up. */
async function measure(system: System): Promise<Cost[]> {
  const address = `localhost:${await freePort()}`;
  const overrides = [
    'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,LOGIN:SASL_PLAINTEXT',
    `sasl.enabled.mechanisms=${MECHANISM}`,
    `listener.name.login.scram-sha-512.sasl.jaas.config=${SCRAM_MODULE} required;`,
  ];
  const broker = await startBroker(system, { overrides, moreListeners: [`LOGIN://${address}`] });
  const round = async (): Promise<Cost> => {
    const [startedMs, cpuSeconds] = [performance.now(), broker.cpuSeconds()];
    await logInMany(address);
    return { wallMs: performance.now() - startedMs, cpuMs: (broker.cpuSeconds() - cpuSeconds) * 1000 };
  };
  try {
    await addScramUser(broker.bootstrap, address, MECHANISM, 'alice', 'secret');
    const cold = await round();
    for (let i = 0; i < 4; i++) await round();
    return [cold, await round()];
  } finally {
    await broker.stop();
  }
}

export async function scramLogins(runs: number): Promise<Row[]> {
  const found: Record<System, Cost[][]> = { ottla: [], kafka: [] };
  for (let i = 0; i < runs; i++) for (const system of systems) found[system].push(await measure(system));
  return ['after the start', 'warmed up'].flatMap((when, round) =>
    (['wallMs', 'cpuMs'] as const).map((field) => {
      const of = (system: System): number => median(found[system].map((costs) => costs[round]?.[field] ?? 0));
      const name = `${LOGINS} SCRAM logins ${when}, ${field === 'wallMs' ? 'time' : 'broker CPU'}`;
      return { name, unit: 'ms', ottla: of('ottla'), kafka: systems.includes('kafka') ? of('kafka') : undefined };
    }),
  );
}
