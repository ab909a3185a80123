/** Goal: the verdict on each recorded second of each scene is true, and names the trouble in the end. */
import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { judge } from './judge.ts';
import { RECORDINGS, readRecording } from './recording.ts';
import { SCENES, sceneNamed } from './table.ts';

test.each(SCENES)('the verdicts on $name are true', (scene) => {
  expect(judge(scene, readRecording(scene))).toEqual([]);
});

test('each recording belongs to a scene', () => {
  expect(readdirSync(RECORDINGS).sort()).toEqual(SCENES.map(({ name }) => `${name}.json.br`).sort());
});

test.each([
  ['bursts', 'hangs-kafkajs', 'a false alarm'],
  ['hangs-kafkajs', 'bursts', 'not standing'],
  ['hangs-kafkajs', 'killed-java', 'a wrong cause'],
  ['hangs-kafkajs', 'pauses-a-partition-java', 'a wrong place'],
  ['hangs-kafkajs', 'one-of-two-groups-hangs', 'a wrong client'],
])('the truth of %s refuses the recording of %s as %s', (truth, recording, complaint) => {
  expect(judge(sceneNamed(truth), readRecording(sceneNamed(recording))).join('\n')).toContain(complaint);
});
