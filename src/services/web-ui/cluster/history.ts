import { TimeSlicer } from '../../../common/base/async/time-slicer.ts';
import type { Clock } from '../../../common/base/clock.ts';
import { nodeFileSystem } from '../../../common/base/system/files/file-system.ts';
import { HttpError } from '../../../http/route.ts';
import type { QuorumStatus } from '../../../server/broker/broker-view.ts';
import type { MetadataImage } from '../../../server/metadata/metadata-image.ts';
import type { MetadataRecord } from '../../../server/metadata/metadata-record.ts';
import type { ClusterEvent, ClusterOverview } from '../api.ts';
import { changesOf, changeTexts, type MetadataChange } from './change-texts.ts';
import { viewOfImage } from './cluster-view.ts';
import { MetadataFiles } from './metadata-files.ts';
import { type ControllerElection, MetadataReplay, type ReplayedBatch } from './replay.ts';

const MAX_EVENTS = 500;
/** The longest part of the log that is read for the list of changes. An idle cluster writes two records a second. */
const MAX_RECORDS = 200_000;

/** The state of the running log that tells which records may be read. */
type QuorumState = Pick<QuorumStatus, 'highWatermark' | 'logStartOffset' | 'leader'>;

/** Replays this node's metadata log, to list its changes and to rebuild the metadata as of an earlier offset. */
export class MetadataHistory {
  readonly #quorum: () => QuorumState;
  readonly #clock: Clock;
  readonly #files: MetadataFiles;
  /** The controllers by their epochs, as far as they were read. A snapshot does not have them. */
  readonly #controllers = new Map<number, number>();
  /** The replay that tails the log while there are subscribers. */
  #liveReplay: MetadataReplay | undefined;
  /** Serializes the calls of {@link overviewAt}, so that at most one extra image is in memory. */
  #replayQueue: Promise<unknown> = Promise.resolve();
  #events: ClusterEvent[] = [];
  /** See {@link ClusterHistory.sinceMs}. */
  sinceMs: number | null = null;

  /** @param dataDirectory the directory that holds the metadata log */
  constructor(dataDirectory: string, quorum: () => QuorumState, clock: Clock) {
    this.#quorum = quorum;
    this.#clock = clock;
    this.#files = new MetadataFiles(nodeFileSystem, dataDirectory);
  }

  /** The newest changes, oldest first. */
  get events(): readonly ClusterEvent[] {
    return this.#events;
  }

  /** Called when the last subscriber leaves. */
  clear(): void {
    this.#liveReplay = undefined;
    this.#events = [];
  }

  /** Reads the records that were committed since the last call. Returns their changes; the first call returns the newest ones. */
  async update(): Promise<readonly ClusterEvent[]> {
    const endOffset = Math.max(0, this.#quorum().highWatermark);
    const newEvents: ClusterEvent[] = [];
    try {
      this.#liveReplay ??= await this.#startLiveReplay(endOffset);
      await this.#liveReplay.advance(
        endOffset,
        new EventWriter(newEvents, (election) => this.#recordElection(election)),
      );
    } catch (error) {
      // Old segments and snapshots can be deleted while they are read. The next call starts again.
      this.clear();
      throw error;
    }
    this.#events = [...this.#events, ...newEvents].slice(-MAX_EVENTS);
    return newEvents.slice(-MAX_EVENTS);
  }

  async #startLiveReplay(endOffset: number): Promise<MetadataReplay> {
    const replay = new MetadataReplay(this.#files, this.#clock);
    const hasFullLog = this.#quorum().logStartOffset === 0;
    const snapshots = this.#files.snapshots();
    const oldest = snapshots.find((snapshot) => snapshot.endOffset >= endOffset - MAX_RECORDS) ?? snapshots.at(-1);
    if ((hasFullLog && endOffset <= MAX_RECORDS) || oldest === undefined) {
      this.sinceMs = null;
      return replay;
    }
    await replay.load(oldest);
    this.sinceMs = replay.timeMs ?? null;
    return replay;
  }

  #recordElection({ epoch, leaderId }: ControllerElection): void {
    this.#controllers.set(epoch, leaderId);
  }

  /** The cluster after the record with this offset. Throws {@link HttpError} when the log no longer has it. */
  overviewAt(offset: number): Promise<ClusterOverview> {
    const view = this.#replayQueue.then(() => this.#replayTo(offset));
    this.#replayQueue = view.catch(() => {});
    return view;
  }

  async #replayTo(offset: number): Promise<ClusterOverview> {
    const { logStartOffset } = this.#quorum();
    const snapshot = this.#files.snapshots().findLast(({ endOffset }) => endOffset <= offset + 1);
    if (snapshot === undefined && logStartOffset > 0) {
      throw new HttpError(404, `that metadata was deleted; the metadata log starts at offset ${logStartOffset}`);
    }
    const replay = new MetadataReplay(this.#files, this.#clock);
    if (snapshot !== undefined) await replay.load(snapshot);
    const endOffset = Math.min(offset + 1, Math.max(0, this.#quorum().highWatermark));
    await replay.advance(endOffset, {
      onRecord: () => {},
      onElection: (election) => this.#recordElection(election),
      onBatchEnd: () => {},
    });
    const { leaderId, epoch } = this.#quorum().leader;
    if (leaderId !== undefined) this.#controllers.set(epoch, leaderId);
    const position = {
      offset: replay.nextOffset - 1,
      timeMs: replay.timeMs ?? null,
      activeController: this.#controllers.get(replay.epoch) ?? -1,
      controllerEpoch: replay.epoch,
    };
    return viewOfImage(replay.image, position, [], new TimeSlicer(this.#clock));
  }
}

/** Turns replayed records into events. The changes of one batch happened together, so equal ones share an event. */
class EventWriter {
  readonly #events: ClusterEvent[];
  readonly #onElected: (election: ControllerElection) => void;
  #changes: MetadataChange[] = [];

  constructor(events: ClusterEvent[], onElected: (election: ControllerElection) => void) {
    this.#events = events;
    this.#onElected = onElected;
  }

  onRecord(record: MetadataRecord, before: MetadataImage): void {
    this.#changes.push(...changesOf(record, before));
  }

  onElection(election: ControllerElection): void {
    this.#onElected(election);
    const text = `controller ${election.leaderId} is active, in epoch ${election.epoch}`;
    this.#changes.push({ kind: 'controller', prefix: text, subject: '', suffix: '' });
  }

  onBatchEnd({ lastOffset, timeMs }: ReplayedBatch): void {
    if (this.#changes.length === 0) return;
    for (const { kind, text } of changeTexts(this.#changes))
      this.#events.push({ offset: lastOffset, timeMs, kind, text });
    this.#changes = [];
    // Only the newest events are shown.
    if (this.#events.length > 2 * MAX_EVENTS) this.#events.splice(0, this.#events.length - MAX_EVENTS);
  }
}
