/**
 * `npm run scenarios -- [--record | --replay] [--only NAME]...`: plays the scenarios, and asks every front for its status. `--record`
 * stores their evidence instead, and judges that. `--replay` prints each change of the status in the recordings. Ends with exit
 * code 1 when a status is wrong.
 */
import { parseArgs } from 'node:util';
import { playLive } from './interfaces.ts';
import { checkRecording, described, statusAt } from './oracle.ts';
import { type Moment, play, readRecording, writeRecording } from './recording.ts';
import type { Scenario } from './scenario.ts';
import { SCENARIOS, scenarioNamed } from './table.ts';

const SCENARIOS_AT_ONCE = 5;

const { values } = parseArgs({
  options: { record: { type: 'boolean' }, replay: { type: 'boolean' }, only: { type: 'string', multiple: true } },
});

async function record(scenario: Scenario): Promise<string[]> {
  const moments = await play(scenario, (stage) => stage.pass(scenario.seconds * 1000));
  writeRecording(scenario, moments);
  return checkRecording(scenario, moments);
}

async function replay(scenario: Scenario): Promise<string[]> {
  const moments = readRecording(scenario);
  const stateAt = (moment: Moment): string =>
    `${statusAt(moment).kind} ${statusAt(moment).severity} ${moment.isTroubled}`;
  const states = new Map<string, string>();
  for (const moment of moments) {
    if (states.get(moment.group) === stateAt(moment)) continue;
    states.set(moment.group, stateAt(moment));
    const truth = moment.isTroubled ? 'unhealthy' : 'healthy';
    console.log(`  ${moment.second} s, ${truth}, ${moment.group}: ${described(statusAt(moment))}`);
  }
  return checkRecording(scenario, moments);
}

const waiting = values.only?.map(scenarioNamed) ?? [...SCENARIOS];
const runScenario = values.replay ? replay : values.record ? record : playLive;

async function work(): Promise<void> {
  for (let scenario = waiting.shift(); scenario !== undefined; scenario = waiting.shift()) {
    const complaints = await runScenario(scenario).catch((error: unknown) => [`the scenario has failed: ${error}`]);
    console.log([`${complaints.length === 0 ? 'right' : 'WRONG'} ${scenario.name}`, ...complaints].join('\n    '));
    if (complaints.length > 0) process.exitCode = 1;
  }
}

await Promise.all(Array.from({ length: values.replay ? 1 : SCENARIOS_AT_ONCE }, work));
