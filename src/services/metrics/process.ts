import { performance } from 'node:perf_hooks';
import type { Clock } from '../../common/base/clock.ts';
import { processUsage } from '../../common/base/system/processes/proc-files.ts';
import type { Exposition } from './exposition.ts';

/** The process of the broker. Some of these numbers exist only on Linux. */
export class ProcessMetrics {
  readonly #clock: Clock;
  readonly #startSeconds: number;
  #utilization = performance.eventLoopUtilization();

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#startSeconds = Math.round(clock.nowMs() / 1000 - process.uptime());
  }

  async write(exposition: Exposition): Promise<void> {
    const { user, system } = process.cpuUsage();
    const gauge = (name: string, help: string, value: number): void => exposition.gauge(name, help).add(value);
    exposition.counter('process_cpu_seconds_total', 'CPU time').add((user + system) / 1e6);
    gauge('process_resident_memory_bytes', 'Memory', process.memoryUsage.rss());
    gauge('process_start_time_seconds', 'Process start time, in seconds since the Unix epoch', this.#startSeconds);
    gauge('nodejs_eventloop_lag_seconds', 'Event loop delay', (await this.#lagMs()) / 1000);
    const utilization = performance.eventLoopUtilization();
    const idle = 1 - performance.eventLoopUtilization(utilization, this.#utilization).utilization;
    this.#utilization = utilization;
    // One thread does the work of Kafka's two pools.
    const help = 'The idle share of the time since the last scrape, from 0 to 1';
    gauge('kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent', help, idle);
    gauge('kafka_network_socketserver_networkprocessoravgidle_percent', help, idle);
    const { openFiles, readBytes, writtenBytes } = await processUsage();
    if (openFiles !== undefined) gauge('process_open_fds', 'Open file descriptors', openFiles);
    const disk = 'kafka_server_kafkaserver_linux_disk';
    if (readBytes !== undefined) gauge(`${disk}_read_bytes`, 'Bytes that the process read from disks', readBytes);
    if (writtenBytes !== undefined) gauge(`${disk}_write_bytes`, 'Bytes that the process wrote to disks', writtenBytes);
  }

  #lagMs(): Promise<number> {
    const startedMs = this.#clock.monotonicMs();
    return new Promise((resolve) => {
      this.#clock.schedule(0, () => resolve(this.#clock.monotonicMs() - startedMs), true);
    });
  }
}
