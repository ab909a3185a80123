import type { BrokerConfig } from '../../metadata/configs/broker-config.ts';
import { effectiveTopicConfig } from '../../metadata/configs/topic-config.ts';
import { type MetadataImage, RESOURCE_TOPIC } from '../../metadata/metadata-image.ts';

/** Caches `min.insync.replicas` by topic, because each append with acks=all needs it. */
export class MinInsyncReplicas {
  readonly #image: MetadataImage;
  readonly #config: BrokerConfig;
  readonly #values = new Map<string, number>();

  constructor(image: MetadataImage, config: BrokerConfig) {
    this.#image = image;
    this.#config = config;
  }

  of(topic: string): number {
    const cached = this.#values.get(topic);
    if (cached !== undefined) return cached;
    const overrides = this.#image.configs(RESOURCE_TOPIC, topic);
    const value = Number(effectiveTopicConfig('min.insync.replicas', overrides, this.#config).value ?? 1);
    this.#values.set(topic, value);
    return value;
  }

  /** Empties the cache; called when configs have changed. */
  clear(): void {
    this.#values.clear();
  }
}
