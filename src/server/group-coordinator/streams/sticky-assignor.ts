/**
 * The task assignor `sticky`. A task goes to a member that has its state, as long as that member is below its quota.
 * Other tasks go to the process with the fewest tasks per thread. No process gets two replicas of a task.
 */
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { inBucketOrder, inHashMapOrder, javaStringHash } from '../../../common/base/java/hash.ts';
import { type AssignedTask, compareTasks, type Task, type TaskOffsets, type Tasks, taskId, withRole } from './tasks.ts';

export interface StreamsMemberSpec {
  readonly memberId: string;
  readonly processId: string;
  readonly tasks: Tasks;
  /** The state that the member has on its disk, also of tasks that it does not run. */
  readonly taskOffsets: TaskOffsets | undefined;
}

export interface SubtopologySpec {
  readonly subtopologyId: string;
  readonly taskCount: number;
  readonly isStateful: boolean;
}

/** An instance of the application. Each of its threads is a member. */
interface Process {
  readonly processId: string;
  readonly threads: Thread[];
  taskCount: number;
  /** The threads by load; undefined after a load has changed outside the queue. */
  queue?: LoadQueue<Thread> | undefined;
}

interface Thread {
  readonly member: StreamsMemberSpec;
  readonly process: Process;
  readonly tasks: AssignedTask[];
}

/** A task of the topology, with the objects that all assignments share. */
interface TopologyTask extends Task {
  readonly isStateful: boolean;
  readonly active: AssignedTask;
  readonly standby: AssignedTask;
}

/** A task during one assignment. */
interface TaskPlacement {
  readonly task: TopologyTask;
  /** The thread that runs the task now. */
  owner: Thread | undefined;
  /** The threads that have state of the task. */
  readonly stateHolders: { thread: Thread; isStandby: boolean; offset: number }[];
  /** The processes that have got the task in this assignment. */
  readonly processes: Process[];
}

type Role = 'active' | 'standby';

/** Assigns the tasks of one topology. It lists them once, because every member that joins causes an assignment. */
export class StickyAssignor {
  readonly #tasks: readonly TopologyTask[];
  readonly #positions: ReadonlyMap<string, number>;

  constructor(subtopologies: readonly SubtopologySpec[]) {
    this.#tasks = tasksOf(subtopologies);
    this.#positions = new Map(this.#tasks.map(({ id }, position) => [id, position]));
  }

  assign(members: readonly StreamsMemberSpec[], standbyReplicas: number): readonly Pick<Thread, 'member' | 'tasks'>[] {
    const taskPlacements = this.#tasks.map(
      (task): TaskPlacement => ({ task, owner: undefined, stateHolders: [], processes: [] }),
    );
    const stateful = standbyReplicas === 0 ? [] : taskPlacements.filter(({ task }) => task.isStateful);
    const builder = new AssignmentBuilder(members, taskPlacements.length, stateful.length * standbyReplicas);
    for (const thread of builder.threads) this.#recordPreviousTasks(thread, taskPlacements);
    for (const { stateHolders } of taskPlacements) {
      if (stateHolders.length > 1)
        stateHolders.sort((a, b) => Number(b.isStandby) - Number(a.isStandby) || b.offset - a.offset);
    }
    builder.assignActive(taskPlacements);
    builder.assignStandby(stateful.reverse(), standbyReplicas);
    return builder.threads;
  }

  #recordPreviousTasks(thread: Thread, taskPlacements: readonly TaskPlacement[]): void {
    const { tasks, taskOffsets } = thread.member;
    for (const { id, role } of tasks.values()) {
      const taskPlacement = taskPlacements[this.#positions.get(id) ?? taskPlacements.length];
      if (role === 'standbyTasks')
        taskPlacement?.stateHolders.push({ thread, isStandby: true, offset: taskOffsets?.get(id)?.offset ?? 0 });
      else if (role === 'activeTasks' && taskPlacement !== undefined) taskPlacement.owner = thread;
    }
    taskOffsets?.forEach(({ offset }, id) => {
      const taskPlacement = taskPlacements[this.#positions.get(id) ?? taskPlacements.length];
      if (tasks.get(id)?.role !== 'standbyTasks')
        taskPlacement?.stateHolders.push({ thread, isStandby: false, offset });
    });
  }
}

// The order is by partition, so that a member that must give up tasks keeps some of each subtopology.
function tasksOf(subtopologies: readonly SubtopologySpec[]): TopologyTask[] {
  const tasks: TopologyTask[] = [];
  for (const { subtopologyId, taskCount, isStateful } of subtopologies) {
    for (let partition = 0; partition < taskCount; partition++) {
      const task = { id: taskId(subtopologyId, partition), subtopologyId, partition };
      tasks.push({
        isStateful,
        active: withRole(task, 'activeTasks'),
        standby: withRole(task, 'standbyTasks'),
        ...task,
      });
    }
  }
  return tasks.sort((a, b) => a.partition - b.partition || compareTasks(a, b));
}

// This order breaks ties between equal loads. Kafka keeps the processes in a HashMap whose initial capacity is the
// member count. It fills the map with computeIfAbsent, which inserts at the head of a bucket and resizes only in the
// next call.
function inKafkaOrder(processes: ReadonlyMap<string, Process>, threads: readonly Thread[]): Process[] {
  const capacity = 2 ** Math.ceil(Math.log2(threads.length));
  const sizeAtLastCall = processes.size - Number(threads.at(-1)?.process.threads.length === 1);
  const bucketCount = sizeAtLastCall > 0.75 * capacity ? 2 * capacity : capacity;
  return inBucketOrder([...processes.values()].reverse(), ({ processId }) => javaStringHash(processId), bucketCount);
}

const processLoad = (process: Process): number => process.taskCount / process.threads.length;
const threadLoad = (thread: Thread): number => thread.tasks.length;
const comparePlacements = (a: TaskPlacement, b: TaskPlacement): number => compareTasks(a.task, b.task);

class AssignmentBuilder {
  readonly threads: readonly Thread[];
  readonly #processes: readonly Process[];
  readonly #activeQuota: TaskQuota;
  readonly #totalQuota: TaskQuota;

  constructor(members: readonly StreamsMemberSpec[], activeCount: number, standbyCount: number) {
    const processes = new Map<string, Process>();
    this.threads = inHashMapOrder(members, (member) => member.memberId).map((member) => {
      const { processId } = member;
      const process = getOrInsert(processes, processId, () => ({
        processId,
        threads: [],
        taskCount: 0,
        queue: undefined,
      }));
      const thread = { member, process, tasks: [] };
      process.threads.push(thread);
      return thread;
    });
    this.#processes = inKafkaOrder(processes, this.threads);
    this.#activeQuota = new TaskQuota(activeCount, members.length);
    this.#totalQuota = new TaskQuota(activeCount + standbyCount, members.length);
  }

  assignActive(taskPlacements: readonly TaskPlacement[]): void {
    const moving = taskPlacements.filter(
      (taskPlacement) => !this.#tryAssign(taskPlacement, 'active', taskPlacement.owner),
    );
    const withoutState = moving.filter(
      (taskPlacement) => !this.#tryAssign(taskPlacement, 'active', this.#bestStateHolder(taskPlacement)),
    );
    this.#assignByLoad(withoutState.sort(comparePlacements), 'active');
  }

  assignStandby(taskPlacements: readonly TaskPlacement[], replicas: number): void {
    const withoutState: TaskPlacement[] = [];
    for (const taskPlacement of taskPlacements) {
      for (let i = 0; i < Math.min(replicas, this.#processes.length - 1); i++) {
        if (this.#tryAssign(taskPlacement, 'standby', taskPlacement.owner)) continue;
        if (!this.#tryAssign(taskPlacement, 'standby', this.#bestStateHolder(taskPlacement)))
          withoutState.push(taskPlacement);
      }
    }
    this.#assignByLoad(withoutState.sort(comparePlacements).reverse(), 'standby');
  }

  #bestStateHolder(taskPlacement: TaskPlacement): Thread | undefined {
    let best: Thread | undefined;
    for (const { thread } of taskPlacement.stateHolders) {
      if (taskPlacement.processes.includes(thread.process)) continue;
      best ??= thread;
      if (processLoad(thread.process) < processLoad(best.process) && threadLoad(thread) < threadLoad(best))
        best = thread;
    }
    return best;
  }

  /** Assigns the task to the thread if it is below its quota and its process does not have the task yet. */
  #tryAssign(taskPlacement: TaskPlacement, role: Role, thread: Thread | undefined): boolean {
    if (thread === undefined || taskPlacement.processes.includes(thread.process)) return false;
    if (threadLoad(thread) >= (role === 'active' ? this.#activeQuota : this.#totalQuota).size) return false;
    this.#assign(taskPlacement, role, thread);
    thread.process.queue = undefined;
    return true;
  }

  #assignByLoad(taskPlacements: readonly TaskPlacement[], role: Role): void {
    if (taskPlacements.length === 0) return;
    const processes = new LoadQueue(this.#processes, processLoad);
    for (const taskPlacement of taskPlacements) {
      processes.withLeastLoaded((process) => {
        if (taskPlacement.processes.includes(process)) return false;
        this.#assignToLeastLoadedThread(taskPlacement, role, process);
        return true;
      });
    }
  }

  #assignToLeastLoadedThread(taskPlacement: TaskPlacement, role: Role, process: Process): void {
    const onlyThread = process.threads.length === 1 ? process.threads[0] : undefined;
    if (onlyThread !== undefined) {
      this.#assign(taskPlacement, role, onlyThread);
      return;
    }
    process.queue ??= new LoadQueue(process.threads, threadLoad);
    process.queue.withLeastLoaded((thread) => {
      this.#assign(taskPlacement, role, thread);
      return true;
    });
  }

  #assign(taskPlacement: TaskPlacement, role: Role, thread: Thread): void {
    thread.tasks.push(taskPlacement.task[role]);
    thread.process.taskCount++;
    taskPlacement.processes.push(thread.process);
    if (role === 'active') this.#activeQuota.recordLoad(threadLoad(thread));
    this.#totalQuota.recordLoad(threadLoad(thread));
  }
}

/** The number of tasks that a member may keep. It falls by one when enough members have the rounded-up number. */
class TaskQuota {
  #taskCount: number;
  #memberCount: number;

  constructor(taskCount: number, memberCount: number) {
    this.#taskCount = taskCount;
    this.#memberCount = memberCount;
  }

  get size(): number {
    return this.#memberCount === 0 ? 0 : Math.ceil(this.#taskCount / this.#memberCount);
  }

  recordLoad(load: number): void {
    if (load !== this.size) return;
    this.#taskCount -= load;
    this.#memberCount--;
  }
}

/** A binary min-heap by load. Ties are broken as in Java's PriorityQueue. */
class LoadQueue<T> {
  readonly #heap: HeapEntry<T>[] = [];
  readonly #load: (item: T) => number;

  constructor(items: readonly T[], load: (item: T) => number) {
    this.#load = load;
    for (const item of items) this.#add({ item, load: load(item) });
  }

  /**
   * Calls `use` with the items in ascending order of load, until it returns true. It may change the load of its item.
   */
  withLeastLoaded(use: (item: T) => boolean): void {
    const removed: HeapEntry<T>[] = [];
    for (let entry = this.#removeTop(); entry !== undefined; entry = this.#removeTop()) {
      if (use(entry.item)) {
        entry.load = this.#load(entry.item);
        this.#add(entry);
        break;
      }
      removed.push(entry);
    }
    for (let entry = removed.pop(); entry !== undefined; entry = removed.pop()) this.#add(entry);
  }

  #add(entry: HeapEntry<T>): void {
    const heap = this.#heap;
    let index = heap.length;
    while (index > 0) {
      const parent = heap[(index - 1) >> 1];
      if (parent === undefined || entry.load >= parent.load) break;
      heap[index] = parent;
      index = (index - 1) >> 1;
    }
    heap[index] = entry;
  }

  #removeTop(): HeapEntry<T> | undefined {
    const heap = this.#heap;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return last;
    const top = heap[0];
    let index = 0;
    for (let childIndex = 1; childIndex < heap.length; childIndex = 2 * index + 1) {
      if (childIndex + 1 < heap.length && (heap[childIndex + 1]?.load ?? 0) < (heap[childIndex]?.load ?? 0))
        childIndex++;
      const child = heap[childIndex];
      if (child === undefined || child.load >= last.load) break;
      heap[index] = child;
      index = childIndex;
    }
    heap[index] = last;
    return top;
  }
}

interface HeapEntry<T> {
  readonly item: T;
  load: number;
}
