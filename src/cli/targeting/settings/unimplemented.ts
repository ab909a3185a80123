/** The settings that other clients have and ottla's client does not. The lists only tell such a setting from a misspelled one. */

const nameSet = (text: string): ReadonlySet<string> => new Set(text.trim().split(/\s+/));

/** From the tables of the admin client, the producer and the consumer of Kafka 4. */
export const KAFKA_ONLY_SETTINGS = nameSet(`
  auto.include.jmx.reporter config.providers enable.metrics.push interceptor.classes key.deserializer key.serializer
  metadata.max.idle.ms metadata.recovery.rebootstrap.trigger.ms metric.reporters metrics.num.samples metrics.recording.level
  metrics.sample.window.ms partitioner.adaptive.partitioning.enable partitioner.availability.timeout.ms sasl.client.callback.handler.class
  sasl.kerberos.kinit.cmd sasl.kerberos.min.time.before.relogin sasl.kerberos.service.name sasl.kerberos.ticket.renew.jitter
  sasl.kerberos.ticket.renew.window.factor sasl.login.callback.handler.class sasl.login.class sasl.login.refresh.buffer.seconds
  sasl.login.refresh.min.period.seconds sasl.login.refresh.window.jitter sasl.oauthbearer.assertion.algorithm
  sasl.oauthbearer.assertion.claim.aud sasl.oauthbearer.assertion.claim.exp.seconds sasl.oauthbearer.assertion.claim.iss
  sasl.oauthbearer.assertion.claim.jti.include sasl.oauthbearer.assertion.claim.nbf.seconds sasl.oauthbearer.assertion.claim.sub
  sasl.oauthbearer.assertion.file sasl.oauthbearer.assertion.private.key.file sasl.oauthbearer.assertion.private.key.passphrase
  sasl.oauthbearer.assertion.template.file sasl.oauthbearer.clock.skew.seconds sasl.oauthbearer.expected.audience
  sasl.oauthbearer.expected.issuer sasl.oauthbearer.jwks.endpoint.refresh.ms sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms
  sasl.oauthbearer.jwks.endpoint.retry.backoff.ms sasl.oauthbearer.jwks.endpoint.url sasl.oauthbearer.jwt.retriever.class
  sasl.oauthbearer.jwt.validator.class sasl.oauthbearer.scope.claim.name sasl.oauthbearer.sub.claim.name security.providers
  share.acknowledgement.mode ssl.engine.factory.class ssl.keymanager.algorithm ssl.protocol ssl.provider
  ssl.secure.random.implementation ssl.trustmanager.algorithm transaction.two.phase.commit.enable value.deserializer value.serializer
`);

/** From `kcat -X list`, without the callbacks, which no file can set. */
export const LIBRDKAFKA_ONLY_SETTINGS = nameSet(`
  api.version.fallback.ms api.version.request api.version.request.timeout.ms batch.num.messages broker.address.family broker.address.ttl
  broker.version.fallback builtin.features consume.callback.max.messages coordinator.query.interval.ms debug delivery.report.only.error
  enable.auto.offset.store enable.gapless.guarantee enable.partition.eof enable.random.seed enabled_events fetch.error.backoff.ms
  fetch.queue.backoff.ms group.protocol.type internal.termination.signal log.connection.close log.queue log.thread.name log_level
  message.copy.max.bytes offset.store.method offset.store.path offset.store.sync.interval.ms plugin.library.paths produce.offset.report
  queue.buffering.backpressure.threshold queue.buffering.max.messages queued.max.messages.kbytes queued.min.messages queuing.strategy
  receive.message.max.bytes reconnect.backoff.jitter.ms sasl.kerberos.keytab sasl.kerberos.principal socket.blocking.max.ms
  socket.keepalive.enable socket.max.fails socket.nagle.disable socket.receive.buffer.bytes socket.send.buffer.bytes
  ssl.ca.certificate.stores ssl.crl.location ssl.curves.list ssl.engine.id ssl.engine.location ssl.providers ssl.sigalgs.list
  statistics.interval.ms sticky.partitioning.linger.ms topic.blacklist topic.metadata.propagation.max.ms topic.metadata.refresh.fast.cnt
  topic.metadata.refresh.fast.interval.ms topic.metadata.refresh.interval.ms topic.metadata.refresh.sparse
`);

/** The settings of rpk for itself and for Redpanda's other services. */
export const RPK_SETTING_PATTERN = /^(?:admin|registry|cloud|globals)\./;

/** The settings of Confluent's serializers, which many files of clients have. */
export const SERIALIZER_SETTING_PATTERN =
  /^(?:schema\.registry\.|basic\.auth\.|bearer\.auth\.|auto\.register\.schemas$|use\.latest\.version$)/;

/** The values of these settings that match ottla's fixed behaviour, and so need no warning. */
export const NO_OP_VALUES: Readonly<Record<string, RegExp>> = {
  'api.version.request': /^true$/,
  'enable.auto.offset.store': /^true$/,
  'enable.metrics.push': /^false$/,
  'enable.partition.eof': /^false$/,
  'key.deserializer': /\.(?:String|ByteArray|Bytes)Deserializer$/,
  'key.serializer': /\.(?:String|ByteArray|Bytes)Serializer$/,
  'offset.store.method': /^broker$/,
  'sasl.login.callback.handler.class': /^org\.apache\.kafka\..*\.OAuthBearerLoginCallbackHandler$/,
  'socket.keepalive.enable': /^true$/,
  'socket.nagle.disable': /^true$/,
  'ssl.protocol': /^TLS(?:v1\.3)?$/,
  'value.deserializer': /\.(?:String|ByteArray|Bytes)Deserializer$/,
  'value.serializer': /\.(?:String|ByteArray|Bytes)Serializer$/,
};
