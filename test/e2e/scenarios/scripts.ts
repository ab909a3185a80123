/** The scripts and settings that several unhealthy scenarios share. */
import type { Settings } from './applications.ts';
import { LONG_SESSION_MS, type Stage } from './environment.ts';
import type { Place } from './scenario.ts';

export const LONG_SESSION = { 'session.timeout.ms': LONG_SESSION_MS };
/** A group waits for a killed member until its session ends. Kafka allows no shorter one. */
export const SHORT_SESSION = { 'session.timeout.ms': 6000, 'heartbeat.interval.ms': 1000 };
export const DEFAULT_CLIENT_ID = { 'client.id': undefined };

export const FIRST: Place = { partition: 0, offset: 0 };
export const LATER: Place = { partition: 0, offset: 20 };
export const IN_SECOND_PARTITION: Place = { partition: 1, offset: 8 };

/** An application works on arriving records until it meets the poison record. */
export const meetsPoison = (settings: Settings) => async (stage: Stage) => {
  await stage.write(1);
  await stage.startWorking(settings);
  stage.feed(4);
  await stage.untilUnhealthy();
};

/** A supervisor starts the application again after each crash. */
export const crashes = (settings: Settings) => async (stage: Stage) => {
  await stage.write(30);
  stage.feed(2);
  stage.keepStarting({ commitEvery: 1, ...settings }, 2000);
  await stage.untilUnhealthy();
};

/** The application is too slow from its start. */
export const isTooSlow = (backlog: number, perSecond: number, settings: Settings) => async (stage: Stage) => {
  await stage.write(backlog);
  stage.feed(perSecond);
  await stage.start(settings).untilPrinted(/started/);
  stage.isUnhealthy = true;
};

/** One member stays, and a second one comes and goes. */
export const hasVisitor = (stayMs: number) => async (stage: Stage) => {
  stage.feed(4);
  await stage.startWorking();
  stage.repeat(1000, async () => {
    const visitor = stage.start({ 'client.id': 'visitor' });
    await visitor.untilPrinted(/started/);
    await stage.pass(stayMs);
    stage.isUnhealthy = true;
    await stage.close(visitor);
  });
  await stage.untilUnhealthy();
};

/** The last of the members is killed while all of them work. */
export const losesMember = (members: number, settings: Settings) => async (stage: Stage) => {
  stage.feed(4);
  for (let i = 1; i < members; i++) await stage.startWorking(settings);
  const victim = await stage.startWorking(settings);
  await stage.pass(6000);
  stage.isUnhealthy = true;
  await stage.kill(victim);
};

export async function stops(stage: Stage): Promise<void> {
  stage.feed(4);
  const application = await stage.startWorking();
  await stage.pass(5000);
  stage.isUnhealthy = true;
  await stage.close(application);
}
