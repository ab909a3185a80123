import type { GroupStatus } from '../../../src/admin/inspect/status/types.ts';
import type { Library, Protocol } from './applications.ts';
import type { Stage } from './environment.ts';

/** The names that all scenarios use. */
export const TOPIC = 'orders';
export const GROUP = 'billing';
export const CLIENT = 'worker';
/** A second group, which is always healthy. */
export const BYSTANDER = 'audit';

export interface Place {
  readonly partition: number;
  readonly offset: number;
}

type Kind = GroupStatus['kind'];

/** The truth about an unhealthy scenario. It follows from the scenario's script, never from a status. */
export interface Problem {
  /** The right kinds of status. There are two only where both describe the problem. */
  readonly kinds: readonly Kind[];
  /** Other kinds that are true for a while, before the problem can be known. */
  readonly passing?: readonly Kind[];
  /** The client id to name, if one client is the cause. */
  readonly client?: string;
  /** The place to name. A status of the right kind may never name another one. */
  readonly place?: Place;
  /** True when a broker cannot always know the place, so that a status may name none. */
  readonly mayLackPlace?: true;
  /** A word that the sentence must have. */
  readonly mentions?: string;
}

export interface Scenario {
  readonly name: string;
  readonly library: Library;
  readonly protocol: Protocol;
  readonly brokers: 1 | 3;
  readonly partitions: number;
  readonly likeKafka?: true;
  /** The place of the poison record. The problem begins when an application meets it. */
  readonly poison?: Place;
  /** Undefined for a healthy scenario. */
  readonly problem?: Problem;
  readonly hasBystander?: true;
  /** A rule of the doctor that is right to warn about this scenario, although its group works. */
  readonly finds?: string;
  /** The time for which the scenario is recorded after its script has returned. */
  readonly seconds: number;
  /** Sets the scenario up. The script of an unhealthy scenario returns when the problem has begun. */
  script(stage: Stage): Promise<unknown>;
}

/** The columns that every scenario has. */
export function on(library: Library, protocol: Protocol, brokers: 1 | 3, partitions: number) {
  return { library, protocol, brokers, partitions };
}
