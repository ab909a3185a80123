/** A broker that answers at the given address, but not at the one that it advertises, is not down: its configuration is wrong. */
import type { Exchange, NodeNews } from '../../../client/environment.ts';
import type { ClusterFacts } from '../../../doctor/facts.ts';
import type { Finding } from '../../../doctor/types.ts';
import { isUnknownHost } from '../../shared/connection/broker-watch.ts';

/** Remembers what became of the doctor's own connections to advertised addresses. */
export class AdvertisedAddresses {
  readonly #news = new Map<string, NodeNews>();

  readonly #clusterIds = new Set<string>();

  readonly answered = ({ response }: Exchange): void => {
    if ('clusterId' in response && typeof response.clusterId === 'string') this.#clusterIds.add(response.clusterId);
  };

  /** The finding when the given address and the advertised ones lead to different clusters. */
  otherCluster(addresses: string): Finding | undefined {
    if (this.#clusterIds.size < 2) return undefined;
    const reason =
      'It advertises the address of another cluster, or the given addresses belong to several. Change advertised.listeners.';
    const sentence = `Clients that come to ${addresses} are sent on to another cluster, and read and write there. ${reason}`;
    const evidence = [
      `cluster ids: ${[...this.#clusterIds].join(', ')}`,
      `advertised: ${[...this.#news.keys()].join(', ')}`,
    ];
    return { rule: 'other-cluster', severity: 'problem', about: {}, sentence, evidence, command: null };
  }

  hear(news: NodeNews): void {
    const address = `${news.host}:${news.port}`;
    const wasReached = ['accepted', 'serving'].includes(this.#news.get(address)?.state ?? '');
    if (!news.isBootstrap && news.state !== 'connecting' && !wasReached) this.#news.set(address, news);
  }

  /** Replaces the finding about a silent broker when its address is the reason. */
  explain(finding: Finding, { nodes }: ClusterFacts): Finding {
    const node = finding.rule === 'broker-silent' ? nodes.get(finding.about.node ?? -1) : undefined;
    const news = node && this.#news.get(node.address);
    const isUnknown = isUnknownHost(news?.error);
    // The only broker has just told its address, so it runs.
    if (node === undefined || !(isUnknown || (nodes.size === 1 && (news?.state ?? 'failed') === 'failed')))
      return finding;
    const why = isUnknown ? `the name ${news?.host} does not resolve here` : 'this address cannot be reached from here';
    const effect =
      'So clients on this machine cannot read or write. Change advertised.listeners, or add a listener for them.';
    const sentence = `Broker ${node.id} tells its clients to come to ${node.address}, but ${why}. ${effect}`;
    return {
      ...finding,
      rule: 'advertised-address-unreachable',
      severity: 'problem',
      sentence,
      evidence: [],
      command: null,
    };
  }
}
