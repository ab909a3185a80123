import type { Timer } from '../../../common/base/clock.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { ControllerRegistrationRequest } from '../../../common/protocol/messages/70-controller-registration.ts';
import type { PickNodeContext } from '../config/node-context.ts';
import type { ControllerChannel } from '../peers/controller-channel.ts';

export interface ControllerRegistrarOptions extends PickNodeContext<'clock' | 'logger' | 'image'> {
  readonly channel: Pick<ControllerChannel, 'registerController'>;
  registration(): ControllerRegistrationRequest;
}

const RETRY_BACKOFF_MS = 100;

/**
 * Registers this controller in the metadata (KIP-919), so that the cluster knows its feature levels. Each process
 * registers anew, and again when its registration is missing.
 */
export class ControllerRegistrar {
  readonly #options: ControllerRegistrarOptions;
  #isRegistering = false;
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(options: ControllerRegistrarOptions) {
    this.#options = options;
  }

  onMetadataApplied(): void {
    if (this.#isClosed || this.#isRegistering || this.#timer !== undefined) return;
    const { image, channel, clock, logger, registration } = this.#options;
    // The metadata version decides whether registrations exist, and it is unknown before the first feature levels.
    if (image.features.size === 0) return;
    const request = registration();
    if (image.controllers.get(request.controllerId)?.incarnationId === request.incarnationId) return;
    this.#isRegistering = true;
    channel.registerController(request, (result) => {
      if (result instanceof KafkaError && !this.#isClosed) {
        logger.warn(`this controller could not be registered: ${result.message}`);
      }
      this.#isRegistering = false;
      if (this.#isClosed) return;
      this.#timer = clock.schedule(RETRY_BACKOFF_MS, () => {
        this.#timer = undefined;
        this.onMetadataApplied();
      });
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }
}
