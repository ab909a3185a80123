import type { X509Certificate } from 'node:crypto';
import { messageOf } from '../../../common/base/errors.ts';
import { configError, KafkaError } from '../../../common/base/kafka-error.ts';
import { settingsOfError, withOrigins } from '../../../common/base/setting-origins.ts';
import { KEY_STORE_CONFIGS } from '../../../common/configs/config-tables.ts';
import type { NodeConnectOptions } from '../../../common/network/node-network.ts';
import type { SettingsReader } from '../../../common/network/settings.ts';
import { ClientTls } from '../../../common/network/tls/client-tls.ts';
import { TlsConnector } from '../../../common/network/tls/connector.ts';
import { tlsContext } from '../../../common/network/tls/context.ts';
import { peerWeakness, sha1CertificateOf } from '../../../common/network/tls/sha1.ts';
import { principalMapping } from '../../../common/security/certificate-users/principal-mapping.ts';
import { alternativeNames, trustFailureReason } from '../../../common/security/certificate-users/trust.ts';
import { subjectName } from '../../../common/security/certificate-users/x500-name.ts';
import { StoreReader, storeWarnings, type TlsStores } from '../../../common/security/key-stores/stores.ts';
import type { BrokerConfig } from '../../metadata/configs/broker-config.ts';
import { listenerSettings } from '../config/listener-settings.ts';
import type { PickNodeContext } from '../config/node-context.ts';
import { type ServerTls, TlsAcceptor } from '../listeners/tls-acceptor.ts';

type NodeTlsOptions = PickNodeContext<'origins' | 'node' | 'config' | 'clock' | 'logger' | 'warnOfSha1'>;

/** The TLS of a node: the stores of each listener, for the connections that it accepts and those that it opens. */
export class NodeTls {
  /** By listener name. */
  readonly acceptors = new Map<string, TlsAcceptor>();
  readonly #listeners = new Map<string, ListenerTls>();
  readonly #options: NodeTlsOptions;
  readonly #sha1Subjects = new Set<string>();
  #hasCaughtUp = false;

  /** Reads all stores. Throws KafkaError INVALID_CONFIG. */
  constructor(listenerNames: Iterable<string>, options: NodeTlsOptions) {
    this.#options = options;
    const reader = new StoreReader();
    for (const name of listenerNames) {
      try {
        const listener = new ListenerTls(name, reader, options);
        this.#listeners.set(name, listener);
        if (listener.acceptsConnections) this.acceptors.set(name, listener.makeAcceptor());
      } catch (error) {
        throw configError(`listener ${name}: ${messageOf(error)}`, ...settingsOfError(error));
      }
    }
    this.#warnOfSha1();
  }

  #warnOfSha1(): void {
    const { logger, warnOfSha1 = (message: string) => logger.warn(message) } = this.#options;
    for (const { loaded } of this.#listeners.values()) {
      const subject = loaded.sha1Certificate && subjectName(loaded.sha1Certificate);
      if (subject === undefined || this.#sha1Subjects.has(subject)) continue;
      this.#sha1Subjects.add(subject);
      warnOfSha1(
        `the certificate ${subject} is signed with SHA-1, which is insecure, and many clients reject it; sign it again with SHA-256`,
      );
    }
  }

  /** The TLS of connections to this listener of other nodes; empty when the listener has none. */
  connectOptionsFor(listenerName: string): NodeConnectOptions {
    const listener = this.#listeners.get(listenerName);
    if (listener === undefined) return {};
    const connector = new TlsConnector(
      () => listener.loaded.client,
      (address, reason) =>
        this.#options.logger.warn(`TLS to the listener ${listenerName} at ${address} fails: ${reason}`),
    );
    return { withTls: connector.wrap };
  }

  /** Throws KafkaError INVALID_REQUEST when a listener could not take over the stores of these configs. */
  checkChange(changed: BrokerConfig, alteredNames: readonly string[]): void {
    for (const [name, listener] of this.#listeners) {
      if (!listener.isAffectedBy(changed, alteredNames)) continue;
      try {
        listener.validateReplacement(listener.load(changed));
      } catch (error) {
        throw new KafkaError('INVALID_REQUEST', `listener ${name} cannot use the new stores: ${messageOf(error)}`);
      }
    }
  }

  /**
   * Ends the metadata replay. Replayed changes are not validated against the startup stores, which may be many
   * rotations apart.
   */
  markCaughtUp(): void {
    this.#hasCaughtUp = true;
  }

  /**
   * Reads the stores again, as Kafka does after every change of this node's configs. A listener keeps its stores when the new
   * ones are bad. Open connections are not affected.
   */
  reload(): void {
    const { config, logger } = this.#options;
    for (const [name, listener] of this.#listeners) {
      try {
        if (listener.reload(config, this.#hasCaughtUp))
          logger.info(`listener ${name} uses its new key store and trust store`);
      } catch (error) {
        logger.warn(`listener ${name} keeps its key store and trust store: ${messageOf(error)}`);
      }
    }
    this.#warnOfSha1();
  }
}

/** The stores of a listener, ready for use. */
interface LoadedStores extends TlsStores {
  readonly server: ServerTls;
  readonly client: ClientTls;
  readonly sha1Certificate: X509Certificate | undefined;
}

class ListenerTls {
  /** False for the controller listener on a node that is only a broker. */
  readonly acceptsConnections: boolean;
  readonly #name: string;
  readonly #reader: StoreReader;
  readonly #options: NodeTlsOptions;
  /** The configs at the start. Only the stores can change later, as in Kafka. */
  readonly #settings: SettingsReader;
  readonly #clientAuth: string;
  #loaded: LoadedStores;
  /** Stays true after a rotation away from SHA-1, because other nodes and clients rotate later. */
  #acceptsSha1 = false;

  constructor(name: string, reader: StoreReader, options: NodeTlsOptions) {
    const { config, node, logger } = options;
    const protocol = node.listeners.find((listener) => listener.name === name)?.securityProtocol;
    this.acceptsConnections = protocol !== undefined;
    this.#name = name;
    this.#reader = reader;
    this.#options = options;
    this.#settings = listenerSettings(config.withDynamic(new Map(), new Map()), name);
    const clientAuth = this.#settings.string('ssl.client.auth');
    // KIP-684.
    const prefixed = `${this.#prefix}ssl.client.auth`;
    const isIgnored = protocol === 'SASL_SSL' && !config.staticProperties.has(prefixed);
    if (isIgnored && clientAuth !== 'none') {
      logger.warn(
        withOrigins(
          `listener ${name} does not request client certificates: ssl.client.auth is for SSL listeners, and SASL_SSL needs ${prefixed}`,
          ['ssl.client.auth'],
          options.origins,
        ),
      );
    }
    this.#clientAuth = isIgnored ? 'none' : clientAuth;
    this.#loaded = this.load(config);
    this.#acceptsSha1 = this.#loaded.sha1Certificate !== undefined;
    this.#checkInterBrokerTrust(this.#loaded, this.#loaded);
    for (const warning of storeWarnings((config) => this.#settings.string(config))) logger.warn(warning);
  }

  get #prefix(): string {
    return `listener.name.${this.#name.toLowerCase()}.`;
  }

  makeAcceptor(): TlsAcceptor {
    return new TlsAcceptor({
      clock: this.#options.clock,
      logger: this.#options.logger,
      context: () => this.#loaded.server,
      clientAuth: this.#clientAuth,
      principalMapping: principalMapping(this.#settings.string('ssl.principal.mapping.rules')),
    });
  }

  get loaded(): LoadedStores {
    return this.#loaded;
  }

  #storeConfigKey(config: BrokerConfig): string {
    const settings = listenerSettings(config, this.#name);
    return JSON.stringify([...KEY_STORE_CONFIGS].map((name) => settings.string(name)));
  }

  /** True when a change concerns the stores. Setting the same path again asks for the new content of the file. */
  isAffectedBy(changed: BrokerConfig, alteredNames: readonly string[]): boolean {
    const isNamed = [...KEY_STORE_CONFIGS].some((name) => alteredNames.includes(this.#prefix + name));
    return isNamed || this.#storeConfigKey(changed) !== this.#storeConfigKey(this.#options.config);
  }

  load(config: BrokerConfig): LoadedStores {
    const stores = this.#reader.read(listenerSettings(config, this.#name).string, this.#storeConfigKey(config));
    if (this.acceptsConnections && stores.identity === undefined) {
      throw configError(
        'TLS needs a key store; set ssl.keystore.location, or ssl.keystore.key and ssl.keystore.certificate.chain',
      );
    }
    const sha1Certificate = sha1CertificateOf(stores);
    const acceptsSha1 = this.#acceptsSha1 || sha1Certificate !== undefined;
    const server: ServerTls = {
      secureContext: tlsContext(stores, this.#settings, 'server', acceptsSha1),
      ...(acceptsSha1 && { weaknessOf: (peer) => peerWeakness(peer, stores.trusted) }),
    };
    return { ...stores, server, client: new ClientTls(stores, this.#settings), sha1Certificate };
  }

  /** Returns true when the certificates have changed. */
  reload(config: BrokerConfig, shouldValidate: boolean): boolean {
    const next = this.load(config);
    const certificates = ({ identity, trusted }: TlsStores): string => `${identity?.chain}|${trusted}`;
    if (certificates(next) === certificates(this.#loaded)) return false;
    if (shouldValidate) this.validateReplacement(next);
    this.#loaded = next;
    this.#acceptsSha1 ||= next.sha1Certificate !== undefined;
    return true;
  }

  /** Throws when `next` may not replace the present stores (Kafka's SslFactory.createNewSslEngineFactory). */
  validateReplacement(next: LoadedStores): void {
    const current = this.#loaded;
    if (current.trusted === undefined && next.trusted !== undefined) {
      throw configError('a trust store cannot be added to a listener that started without one');
    }
    const [before, after] = [current.identity?.certificate, next.identity?.certificate];
    if ((before === undefined) !== (after === undefined))
      throw configError('a key store can only be replaced, not added or removed');
    if (before === undefined || after === undefined) return;
    const [oldName, newName] = [subjectName(before), subjectName(after)];
    if (oldName.toLowerCase() !== newName.toLowerCase() && this.#settings.string('ssl.allow.dn.changes') !== 'true') {
      throw configError(`the subject would change from ${oldName} to ${newName}, and ssl.allow.dn.changes is false`);
    }
    const lost = alternativeNames(before).filter((name) => !alternativeNames(after).includes(name));
    if (lost.length > 0 && this.#settings.string('ssl.allow.san.changes') !== 'true') {
      throw configError(`the new certificate lacks ${lost.join(', ')}, and ssl.allow.san.changes is false`);
    }
    const verifiesBrokers = this.#name === this.#options.node.interBrokerListenerName && this.#clientAuth !== 'none';
    if (verifiesBrokers && next.sha1Certificate !== undefined && !this.#acceptsSha1)
      throw configError('other brokers would reject a client certificate that is signed with SHA-1');
    this.#checkInterBrokerTrust(next, next);
    // The other brokers still have the present stores.
    this.#checkInterBrokerTrust(next, current);
    // The current certificate may have expired, so its validity period is not checked.
    this.#checkInterBrokerTrust(current, next, 0);
  }

  /** Throws when a broker with the stores `verifier` would reject one with the stores `presenter`. */
  #checkInterBrokerTrust(presenter: TlsStores, verifier: TlsStores, nowMs = this.#options.clock.nowMs()): void {
    const { identity } = presenter;
    if (this.#name !== this.#options.node.interBrokerListenerName || identity === undefined) return;
    const reason =
      trustFailureReason(identity, verifier.trusted, 'server', nowMs) ??
      (this.#clientAuth === 'none' ? undefined : trustFailureReason(identity, verifier.trusted, 'client', nowMs));
    if (reason === undefined) return;
    const hint =
      "Kafka checks this for a single broker, too. The trust store must also accept the broker's own certificate; or name another listener in inter.broker.listener.name";
    throw configError(
      `brokers use this listener and could not connect to each other: ${reason}. ${hint}`,
      'ssl.keystore.location',
      'ssl.truststore.location',
    );
  }
}
