/** The tasks of a streams group. A task runs one subtopology on the same partition of each of its input topics. */

import { groupBy } from '../../../common/base/get-or-insert.ts';

/** The roles of a task, with the names of their fields. Active tasks process records; the others keep a copy of the state. */
export const TASK_ROLES = ['activeTasks', 'standbyTasks', 'warmupTasks'] as const;
export type TaskRole = (typeof TASK_ROLES)[number];

export interface Task {
  /** The name that Kafka Streams uses: `0_3`. */
  readonly id: string;
  readonly subtopologyId: string;
  readonly partition: number;
}

export interface AssignedTask extends Task {
  readonly role: TaskRole;
  /** The member epoch in which the member got an active task; 0 for other roles and in a target assignment. */
  readonly epoch: number;
}

/** The tasks of one member by id. A member has a task in one role only. */
export type Tasks = ReadonlyMap<string, AssignedTask>;

export const NO_TASKS: Tasks = new Map();

/** The tasks of one subtopology, in the form of messages and records. */
interface TaskIds {
  readonly subtopologyId: string;
  readonly partitions: readonly number[];
  readonly assignmentEpochs?: readonly number[] | null;
}

export type TaskLists = Readonly<Record<TaskRole, readonly TaskIds[]>>;

/** Sums of changelog offsets by task id. They tell how much state of a task a member has. */
export type TaskOffsets = ReadonlyMap<string, Omit<Task, 'id'> & { readonly offset: number }>;

export function taskId(subtopologyId: string, partition: number): string {
  return `${subtopologyId}_${partition}`;
}

export function withRole({ id, subtopologyId, partition }: Task, role: TaskRole, epoch = 0): AssignedTask {
  return { id, subtopologyId, partition, role, epoch: role === 'activeTasks' ? epoch : 0 };
}

/** Compares by UTF-16 units, as Java does. */
export function compareNames(a: string, b: string): number {
  return a < b ? -1 : Number(a > b);
}

export function compareTasks(a: Omit<Task, 'id'>, b: Omit<Task, 'id'>): number {
  return compareNames(a.subtopologyId, b.subtopologyId) || a.partition - b.partition;
}

/** Reads the lists of a record. Records of Kafka 4.1 have no assignment epochs; their tasks get `defaultEpoch`. */
export function readTasks(lists: TaskLists, defaultEpoch = 0): Tasks {
  const tasks = new Map<string, AssignedTask>();
  for (const role of TASK_ROLES) {
    for (const { subtopologyId, partitions, assignmentEpochs } of lists[role]) {
      partitions.forEach((partition, i) => {
        const id = taskId(subtopologyId, partition);
        tasks.set(id, withRole({ id, subtopologyId, partition }, role, assignmentEpochs?.[i] ?? defaultEpoch));
      });
    }
  }
  return tasks;
}

// Most lists are short and sorted already. For them, a call of `sort` costs more than all other work.
function sorted<T extends Task>(tasks: Iterable<T>): T[] {
  const list = [...tasks];
  const isSorted = list.every((task, i) => i === 0 || compareTasks(list[i - 1] ?? task, task) < 0);
  return isSorted ? list : list.sort(compareTasks);
}

/** Sorts tasks and groups them by subtopology. */
export function bySubtopology<T extends Task>(tasks: Iterable<T>): Map<string, T[]> {
  return groupBy(sorted(tasks), ({ subtopologyId }) => subtopologyId);
}

/** Lists tasks in sorted order, for messages and records. */
export function listTasks(tasks: Tasks | AssignedTask[]): TaskLists {
  type Entry = { subtopologyId: string; partitions: number[]; assignmentEpochs: number[] };
  const lists: Record<TaskRole, Entry[]> = { activeTasks: [], standbyTasks: [], warmupTasks: [] };
  for (const { subtopologyId, partition, role, epoch } of sorted(Array.isArray(tasks) ? tasks : tasks.values())) {
    let entry = lists[role].at(-1);
    if (entry?.subtopologyId !== subtopologyId) {
      entry = { subtopologyId, partitions: [], assignmentEpochs: [] };
      lists[role].push(entry);
    }
    entry.partitions.push(partition);
    if (role === 'activeTasks') entry.assignmentEpochs.push(epoch);
  }
  return lists;
}

/** True when both have the same tasks in the same roles. Epochs do not count. */
export function hasSameTasks(a: Tasks, b: Tasks): boolean {
  if (a === b) return true;
  if (a.size !== b.size) return false;
  for (const { id, role } of a.values()) if (b.get(id)?.role !== role) return false;
  return true;
}

/** True when `test` holds for a task of the lists. */
export function someTask(lists: TaskLists, test: (id: string, role: TaskRole) => boolean): boolean {
  return TASK_ROLES.some((role) =>
    lists[role].some(({ subtopologyId, partitions }) =>
      partitions.some((partition) => test(taskId(subtopologyId, partition), role)),
    ),
  );
}
