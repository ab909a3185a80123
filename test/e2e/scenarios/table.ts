import { HEALTHY } from './healthy.ts';
import { POISONED } from './poisoned.ts';
import type { Scene } from './scenario.ts';
import { TROUBLED } from './unhealthy.ts';

export const SCENES: readonly Scene[] = [...POISONED, ...TROUBLED, ...HEALTHY];

export function sceneNamed(name: string): Scene {
  const scene = SCENES.find((candidate) => candidate.name === name);
  if (scene === undefined) throw new Error(`there is no scene ${name}`);
  return scene;
}
