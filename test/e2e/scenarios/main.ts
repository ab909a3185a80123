/**
 * `npm run scenarios -- [--record | --replay] [--only NAME]...`: plays the scenes, and asks every front for its status. `--record`
 * stores their evidence instead, and judges that. `--replay` prints each change of the status in the recordings. Ends with exit
 * code 1 when a status is wrong.
 */
import { parseArgs } from 'node:util';
import { playLive } from './interfaces.ts';
import { checkRecording, described, statusAt } from './oracle.ts';
import { type Moment, play, readRecording, writeRecording } from './recording.ts';
import type { Scene } from './scenario.ts';
import { SCENES, sceneNamed } from './table.ts';

const SCENES_AT_ONCE = 5;

const { values } = parseArgs({
  options: { record: { type: 'boolean' }, replay: { type: 'boolean' }, only: { type: 'string', multiple: true } },
});

async function record(scene: Scene): Promise<string[]> {
  const moments = await play(scene, (stage) => stage.pass(scene.seconds * 1000));
  writeRecording(scene, moments);
  return checkRecording(scene, moments);
}

async function replay(scene: Scene): Promise<string[]> {
  const moments = readRecording(scene);
  const stateAt = (moment: Moment): string =>
    `${statusAt(moment).kind} ${statusAt(moment).severity} ${moment.isTroubled}`;
  const states = new Map<string, string>();
  for (const moment of moments) {
    if (states.get(moment.group) === stateAt(moment)) continue;
    states.set(moment.group, stateAt(moment));
    const truth = moment.isTroubled ? 'in trouble' : 'healthy';
    console.log(`  ${moment.second} s, ${truth}, ${moment.group}: ${described(statusAt(moment))}`);
  }
  return checkRecording(scene, moments);
}

const waiting = values.only?.map(sceneNamed) ?? [...SCENES];
const runScene = values.replay ? replay : values.record ? record : playLive;

async function work(): Promise<void> {
  for (let scene = waiting.shift(); scene !== undefined; scene = waiting.shift()) {
    const complaints = await runScene(scene).catch((error: unknown) => [`the scene has failed: ${error}`]);
    console.log([`${complaints.length === 0 ? 'right' : 'WRONG'} ${scene.name}`, ...complaints].join('\n    '));
    if (complaints.length > 0) process.exitCode = 1;
  }
}

await Promise.all(Array.from({ length: values.replay ? 1 : SCENES_AT_ONCE }, work));
