import type { Duplex } from 'node:stream';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { Random } from '../../base/random.ts';
import type { BrokerServer } from '../../broker/broker-server.ts';
import type { Answer } from '../../http/answer.ts';
import { Guard } from '../../http/guard.ts';
import { type CheckedRequest, HttpServer, type Peer } from '../../http/server.ts';
import { areaOf } from '../../page/access.ts';
import { assetAnswer } from '../../page/assets.ts';
import type { Site } from './site.ts';

export interface PageOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** The settings of clients, with `bootstrap.servers`. The default is right for a page in the broker's own process. */
  readonly clientProperties?: ReadonlyMap<string, string>;
  /** See {@link PageContext.broker}. */
  readonly broker?: BrokerServer | undefined;
  readonly clusterDirectory?: string | undefined;
  /** The version of ottla, and the command that runs it in a terminal of the user: `ottla`, or a path to it. */
  readonly version: string;
  readonly command: string;
  /** The file with the client settings for the commands that the page offers. */
  readonly commandConfig?: string | undefined;
  /** The user of `clientProperties`, such as `User:bob`, when it is known. */
  readonly principal?: string | undefined;
  /** True when the page's own clients must not keep the process running. */
  readonly isInBackground?: boolean;
  /** Host names that browsers may use for this server, beside those of this machine. */
  readonly allowedHosts: readonly string[];
}

/**
 * The HTTP server of the page. It only has the files for the browser. All else is a bundle of its own, which is loaded while the
 * browser reads the first file.
 */
export class Page {
  readonly #options: PageOptions;
  readonly #server: HttpServer;
  #site: Promise<Site> | undefined;

  constructor(options: PageOptions) {
    const { clock, logger, allowedHosts, broker } = options;
    const guard = broker === undefined ? undefined : new Guard(broker, options);
    this.#options = options;
    this.#server = new HttpServer({
      clock,
      logger,
      allowedHosts: new Set(allowedHosts.map((name) => name.toLowerCase())),
      admit: (request, peer) => guard?.admit(request, peer),
      handle: (request) => this.#handle(request),
    });
  }

  /** Serves an HTTP connection. The page of a broker refuses a connection without a `peer`. */
  accept(connection: Duplex, peer?: Peer): void {
    this.#server.accept(connection, peer);
  }

  close(): void {
    this.#server.close();
    void this.#site?.then(
      (site) => site.close(),
      () => {},
    );
  }

  async #handle(request: CheckedRequest): Promise<Answer | undefined> {
    const asset = areaOf(request) === 'page' ? assetAnswer(request) : undefined;
    if (asset === undefined) return (await this.#loadSite()).answer(request);
    // The answer goes out first.
    if (this.#site === undefined) this.#options.clock.schedule(0, () => void this.#loadSite().catch(() => {}), true);
    return asset;
  }

  #loadSite(): Promise<Site> {
    this.#site ??= import('./site.ts').then(({ Site: LoadedSite }) => new LoadedSite(this.#options));
    return this.#site;
  }
}
