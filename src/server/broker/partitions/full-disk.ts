import type { Timer } from '../../../common/base/clock.ts';
import { rareBranch } from '../../../common/base/simulation-hooks.ts';
import { isDiskFull } from '../../../common/base/system/files/disk-error.ts';
import type { PickNodeContext } from '../config/node-context.ts';

export interface FullDiskHandlerOptions extends PickNodeContext<'clock' | 'logger' | 'fileSystem'> {
  /** The data dirs without a failure. */
  directories(): Iterable<string>;
  /** True when this broker shares an ISR with another unfenced broker. */
  canOthersTakeOver(): boolean;
  /** Asks the controller to fence or unfence this broker. */
  fence(isFenced: boolean): void;
}

/** The time between two checks of a full disk. */
const CHECK_INTERVAL_MS = 2000;
/** The free space that a disk needs before the broker continues. With less, it would be full again at once. */
const MIN_FREE_BYTES = 1024 * 1024;

/**
 * Leaves all ISRs and leaderships to other brokers while the disk is full, so that clients can write. Kafka takes the data dir
 * offline, and often the whole broker with it; ottla continues when there is free space again. Without other brokers it
 * keeps its leaderships, because its records can still be read.
 */
export class FullDiskHandler {
  readonly #options: FullDiskHandlerOptions;
  #timer: Timer | undefined;

  constructor(options: FullDiskHandlerOptions) {
    this.#options = options;
  }

  /** Called when the disk could not store records. */
  onWriteError(error: unknown): void {
    if (this.#timer !== undefined || !isDiskFull(error)) return;
    // The broker keeps its partitions while another data dir has free space.
    if (!this.#options.canOthersTakeOver() || this.#hasFreeSpace()) return;
    this.#options.logger.error('the disk is full: other brokers take over its partitions until there is free space');
    this.#options.fence(true);
    rareBranch('a broker with a full disk fences itself');
    this.#checkLater();
  }

  close(): void {
    this.#timer?.cancel();
  }

  #checkLater(): void {
    this.#timer = this.#options.clock.schedule(CHECK_INTERVAL_MS, () => {
      if (!this.#hasFreeSpace()) {
        this.#checkLater();
        return;
      }
      this.#timer = undefined;
      this.#options.logger.warn('the disk has free space again');
      this.#options.fence(false);
    });
  }

  #hasFreeSpace(): boolean {
    return [...this.#options.directories()].some((directory) => this.#canWriteFile(`${directory}/.room`));
  }

  #canWriteFile(path: string): boolean {
    const { fileSystem } = this.#options;
    try {
      const file = fileSystem.open(path, 'write');
      try {
        return file.write([Buffer.alloc(MIN_FREE_BYTES, 1)], 0) === MIN_FREE_BYTES;
      } finally {
        file.close();
        fileSystem.remove(path);
      }
    } catch {
      return false;
    }
  }
}
