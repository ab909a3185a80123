/** Counts of what the clients of the schema registry did. */
export const NO_REGISTRY_COUNTS = {
  answeredIds: 0,
  /** Lookups by id that gave a schema. */
  foundSchemas: 0,
  softDeletions: 0,
  permanentDeletions: 0,
  /** Changes that ended with an error of the store, or without an answer. They may still take effect. */
  uncertainChanges: 0,
  /** Comparisons of all answers of a node with those of a registry that has just read the topic. */
  comparedRegistries: 0,
};

interface Registration {
  readonly subject: string;
  readonly id: number;
  readonly schema: string;
}

/** A version as `GET /schemas` lists it. */
export interface ListedSchema extends Registration {
  readonly version: number;
}

const contextOf = (subject: string): string => /^:(\.[^:]*):/.exec(subject)?.[1] ?? '.';

/** The answers that clients got from the registries, and the rules for all later answers. Its methods throw at a violation. */
export class RegistryLedger {
  readonly counts = { ...NO_REGISTRY_COUNTS };
  /** The schema of each id, by context and id. */
  readonly #schemas = new Map<string, string>();
  readonly registrations: Registration[] = [];
  /** The subjects of which a client has tried to delete something. */
  readonly #endangered = new Set<string>();

  /** An id means the same schema in every answer of every node. */
  saw({ subject, id, schema }: Registration, where: string): void {
    const key = `${id} of context ${contextOf(subject)}`;
    const known = this.#schemas.get(key) ?? schema;
    if (known !== schema) throw new Error(`id ${key} was ${known}, and is ${schema} in ${where}`);
    this.#schemas.set(key, schema);
  }

  registered(registration: Registration, where: string): void {
    this.saw(registration, where);
    this.registrations.push(registration);
    this.counts.answeredIds++;
  }

  mayDelete(subject: string): void {
    this.#endangered.add(subject);
  }

  /** A registration that was answered stays, unless somebody has deleted from its subject. */
  checkComplete(listed: readonly ListedSchema[], where: string): void {
    for (const schema of listed) this.saw(schema, where);
    for (const { subject, id } of this.registrations) {
      if (this.#endangered.has(subject) || listed.some((found) => found.subject === subject && found.id === id))
        continue;
      throw new Error(`${subject} was registered with id ${id}, and is missing in ${where}`);
    }
  }
}
