import type { SimulatedCluster } from '../simulated-cluster.ts';
import type { RegistryLedger } from './ledger.ts';
import type { Answer, Registries } from './registries.ts';

/** Nobody deletes from the subjects that begin with `kept`. */
const SUBJECTS = ['kept-a', 'kept-b', 'orders', 'payments', ':.staging:orders', ':.staging:kept'];
const SCHEMA_COUNT = 40;
const MAX_PAUSE_MS = 500;

/** The schemas differ only in their documentation, so each is compatible with the others. */
export const schemaOf = (doc: string): string => JSON.stringify({ type: 'record', name: 'R', doc, fields: [] });

/** An application that uses the registries of all nodes, and notes their answers in the ledger. */
export class RegistryUser {
  readonly name: string;
  readonly #cluster: SimulatedCluster;
  readonly #registries: Registries;
  readonly #ledger: RegistryLedger;

  constructor(name: string, cluster: SimulatedCluster, registries: Registries, ledger: RegistryLedger) {
    this.name = name;
    this.#cluster = cluster;
    this.#registries = registries;
    this.#ledger = ledger;
  }

  /** Sends random requests to random nodes. */
  async work(isOver: () => boolean): Promise<void> {
    const { random, nodes } = this.#cluster;
    while (!isOver()) {
      const nodeId = 1 + random.int(nodes.length);
      const subject = SUBJECTS[random.int(SUBJECTS.length)] ?? '';
      const choice = random.int(10);
      if (choice < 5) await this.register(nodeId, subject, schemaOf(`schema ${random.int(SCHEMA_COUNT)}`));
      else if (choice < 7) await this.lookUp(nodeId);
      else if (choice === 7 || subject.includes('kept')) await this.configure(nodeId, subject);
      else await this.delete(nodeId, subject, ['', '', '/versions/latest'][random.int(3)]);
      await this.sleep(random.int(MAX_PAUSE_MS));
    }
  }

  sleep(durationMs: number): Promise<void> {
    return new Promise((resolve) => this.#cluster.clock.schedule(durationMs, resolve));
  }

  async #change(nodeId: number, line: string, body?: unknown): Promise<Answer> {
    const answer = await this.#registries.ask(this.name, nodeId, line, body);
    if (answer.status === 0 || answer.status === 500) this.#ledger.counts.uncertainChanges++;
    else if (answer.status !== 200 && answer.status !== 404) throw new Error(`${line}: ${JSON.stringify(answer)}`);
    return answer;
  }

  /** Returns false when there was no id in the answer. */
  async register(nodeId: number, subject: string, schema: string): Promise<boolean> {
    const { status, body } = await this.#change(nodeId, `POST /subjects/${subject}/versions`, { schema });
    if (status !== 200) return false;
    this.#ledger.registered({ subject, schema, id: (body as { id: number }).id }, `a registration at n${nodeId}`);
    return true;
  }

  async lookUp(nodeId: number): Promise<void> {
    const { registrations, counts } = this.#ledger;
    const known = registrations[this.#cluster.random.int(Math.max(1, registrations.length))];
    if (known === undefined) return;
    const context = /^:.*:/.exec(known.subject)?.[0] ?? '';
    const { status, body } = await this.#registries.ask(
      this.name,
      nodeId,
      `GET /schemas/ids/${known.id}?subject=${context}`,
    );
    if (status !== 200) return;
    this.#ledger.saw({ ...known, schema: (body as { schema: string }).schema }, `a lookup at n${nodeId}`);
    counts.foundSchemas++;
  }

  async configure(nodeId: number, subject: string): Promise<void> {
    const compatibility = ['NONE', 'FULL', undefined][this.#cluster.random.int(3)];
    if (compatibility === undefined) await this.#change(nodeId, `DELETE /config/${subject}`);
    else await this.#change(nodeId, `PUT /config/${subject}`, { compatibility });
  }

  /** Deletes a subject or its latest version, first softly and then for good. */
  async delete(nodeId: number, subject: string, part = ''): Promise<void> {
    const { counts } = this.#ledger;
    this.#ledger.mayDelete(subject);
    const { status, body } = await this.#change(nodeId, `DELETE /subjects/${subject}${part}`);
    if (status !== 200) return;
    counts.softDeletions++;
    const path = `/subjects/${subject}${part === '' ? '' : `/versions/${body}`}`;
    if ((await this.#change(nodeId, `DELETE ${path}?permanent=true`)).status === 200) counts.permanentDeletions++;
  }
}
