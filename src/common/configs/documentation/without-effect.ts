/** The configs of brokers, topics and groups that ottla accepts and does not use. `*` in a name stands for any text. */
export const IGNORED_CONFIGS: readonly (readonly [names: string, reason: string])[] = [
  [
    'ssl.provider ssl.engine.factory.class ssl.*manager.algorithm ssl.secure.random.implementation',
    'they choose parts of Java, and ottla uses the OpenSSL of Node.js',
  ],
  ['ssl.protocol', 'ssl.enabled.protocols alone chooses the versions of TLS'],
  ['sasl.kerberos.*', 'GSSAPI is not supported'],
  ['sasl.oauthbearer.assertion.*', 'a node gets its bearer token from a file or with a client secret'],
  [
    'sasl.login.refresh.*.seconds sasl.login.refresh.window.jitter',
    'a new token is requested when authentication needs one',
  ],
  ['early.start.listeners', 'the listeners of controllers always start first, and the others when all ACLs are read'],
  [
    'remote.* log.remote.* *local.retention.* follower.fetch.last.tiered.offset.enable',
    'tiered storage needs a Java plug-in',
  ],
  [
    '*.policy.class.name *.providers principal.builder.class client.quota.callback.class group.share.*.class.name kafka.metrics.*',
    'Java classes cannot be loaded',
  ],
  ['*.threads num.recovery.threads.per.data.dir *.assignor.offload.enable', 'one thread does all the work'],
  ['queued.max.requests', 'requests do not wait for a thread, and queued.max.request.bytes limits their memory'],
  ['*.purgatory.purge.interval.requests', 'a waiting request leaves all lists when it ends'],
  ['*.append.linger.ms', 'records are appended without waiting for more'],
  ['*.cached.buffer.max.bytes log.cleaner.io.buffer.*', 'ottla sizes these buffers by itself'],
  ['*socket.*.buffer.bytes', 'Node.js cannot size the buffers of TCP sockets, so the operating system does'],
  [
    'socket.connection.setup.* controller.socket.timeout.ms',
    'the timeout of each request to another node includes its connection',
  ],
  ['metrics.*', 'all metrics are recorded, and Prometheus computes the rates'],
  ['controller.performance.*', 'the controller has no queue of its own, and the metrics show the times of requests'],
  ['unstable.* transaction.two.phase.commit.enable', 'only released versions of requests and features are served'],
  ['internal.metadata.*', "only Apache Kafka's own tests set them"],
  ['*.warmup.replicas', 'no assignor of Kafka 4.4 gives out warm-up tasks'],
  ['streams.assignor.name', 'sticky is the only assignor'],
  ['*preallocate', 'a longer file would be sparse and reserve no space'],
  ['compression.lz4.level', 'the LZ4 library has one level'],
  ['message.format.version', 'the log always has format 2, as in Kafka 3'],
];

/** The reason why a config has no effect; undefined when it has one. */
export function reasonForNoEffect(name: string): string | undefined {
  const pattern = (names: string): string => names.replaceAll('.', '\\.').replaceAll('*', '.*').replaceAll(' ', '|');
  return IGNORED_CONFIGS.find(([names]) => new RegExp(`^(?:${pattern(names)})$`).test(name))?.[1];
}
