import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from '../../../../src/common/protocol/messages/10-find-coordinator.ts';
import type { DecodedFields, Fields, InputFields, MessageSchema } from '../../../../src/common/protocol/schema.ts';
import { RETRY_MS, type SimulatedClient } from './simulated-client.ts';

const KEY_TYPES = { group: 0, transaction: 1 } as const;

/** The coordinator of a group or a transactional id, as one client knows it. */
export class Coordinator {
  readonly #client: SimulatedClient;
  readonly #kind: keyof typeof KEY_TYPES;
  readonly #key: string;
  #nodeId: number | undefined;

  constructor(client: SimulatedClient, kind: keyof typeof KEY_TYPES, key: string) {
    this.#client = client;
    this.#kind = kind;
    this.#key = key;
  }

  /** Returns the id of the node. Asks until a broker knows it. */
  async find(): Promise<number> {
    const client = this.#client;
    const body = { keyType: KEY_TYPES[this.#kind], coordinatorKeys: [this.#key] };
    while (this.#nodeId === undefined) {
      const response = await client.request(
        client.anyNode(),
        findCoordinatorRequest,
        findCoordinatorResponse,
        body,
        'metadata',
      );
      const coordinator = response?.coordinators[0];
      if (coordinator?.errorCode === 0) this.#nodeId = coordinator.nodeId;
      else await client.sleep(RETRY_MS);
    }
    return this.#nodeId;
  }

  forget(): void {
    this.#nodeId = undefined;
  }

  async request<Q extends Fields, P extends Fields>(
    request: MessageSchema<Q>,
    response: MessageSchema<P>,
    body: InputFields<Q>,
    timeoutMs?: number,
  ): Promise<DecodedFields<P> | undefined> {
    return await this.#client.request(await this.find(), request, response, body, this.#kind, timeoutMs);
  }
}
