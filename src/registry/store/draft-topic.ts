import type { SchemasRecord } from './records.ts';
import { type Outcome, SchemasTopic } from './schemas-topic.ts';

/** A copy of the topic `_schemas` for trying changes. It reads the topic once, and keeps all writes to itself. */
export class DraftTopic extends SchemasTopic {
  #reading: Promise<boolean> | undefined;

  override catchUp(): Promise<boolean> {
    this.#reading ??= super.catchUp().then(() => true);
    return this.#reading;
  }

  override async append(records: readonly SchemasRecord[]): Promise<Outcome> {
    for (const { key, value } of records) this.state.apply({ key, value });
    return 'written';
  }
}
