import { setNewest } from '../../../common/base/get-or-insert.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import type { MetadataDelta } from '../../metadata/metadata-delta.ts';
import type { MetadataReader } from '../../metadata/metadata-image.ts';

const MAX_DELETED_TOPICS = 2000;

/** The names of the topic ids in requests. Clients still use the id of a topic for a while after its deletion. */
export class TopicIdNames {
  readonly #image: MetadataReader;
  /** The oldest first. */
  readonly #deleted = new Map<Uuid, string>();

  constructor(image: MetadataReader) {
    this.#image = image;
  }

  metadataChanged({ deletedTopics }: MetadataDelta): void {
    for (const { id, name } of deletedTopics.values()) setNewest(this.#deleted, id, name, MAX_DELETED_TOPICS);
  }

  /** Returns the id itself when its name is unknown. */
  readonly nameOf = (id: Uuid): string => this.#image.topicById(id)?.name ?? this.#deleted.get(id) ?? id;
}
