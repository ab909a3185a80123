/** The broker configs of security and quotas: on each line a name, a space and a text. */
export const SECURITY_TEXTS = `
authorizer.class.name The Java class that authorizes requests.
principal.builder.class The Java class that builds the principal from SASL credentials or a certificate.
security.inter.broker.protocol The security protocol between brokers, when inter.broker.listener.name is not set.
security.providers Java classes that add cryptographic algorithms.
connection.failed.authentication.delay.ms The delay before a connection is closed after failed authentication.
connections.max.reauth.ms A client must re-authenticate after this time. 0 means never.
delegation.token.secret.key The key that signs delegation tokens. Without it there are none.
delegation.token.expiry.time.ms A delegation token expires after this time, unless it is renewed.
delegation.token.max.lifetime.ms The age after which a delegation token cannot be renewed.
delegation.token.expiry.check.interval.ms The interval between checks for expired delegation tokens.
client.quota.callback.class A Java class that decides the quota of each client.
quota.window.num The number of windows over which a client's quota usage is measured.
quota.window.size.seconds The length of a window in which a client's quota usage is measured.
controller.quota.window.num The number of windows over which a client's controller mutations are measured.
controller.quota.window.size.seconds The length of a window in which a client's controller mutations are measured.

sasl.enabled.mechanisms The SASL mechanisms that the node offers.
sasl.jaas.config The login module with its options, such as users and passwords.
sasl.mechanism.inter.broker.protocol The SASL mechanism between brokers.
sasl.mechanism.controller.protocol The SASL mechanism for connections to controllers.
sasl.server.max.receive.size The largest request before authentication.
sasl.server.callback.handler.class The Java class that validates the credentials of clients.
sasl.client.callback.handler.class The Java class that supplies credentials when this node authenticates to another.
sasl.login.class The Java class that performs this node's JAAS login.
sasl.login.callback.handler.class The Java class that gets the credentials for this node's login.
sasl.login.connect.timeout.ms The timeout for connecting to the identity provider.
sasl.login.read.timeout.ms The timeout for reading the identity provider's response.
sasl.login.retry.backoff.ms The initial backoff after a failed call to the identity provider.
sasl.login.retry.backoff.max.ms The maximum backoff after a failed call to the identity provider.
sasl.login.refresh.window.factor The fraction of a token's lifetime after which it is refreshed.
sasl.login.refresh.window.jitter The jitter of the time after which a token is refreshed.
sasl.login.refresh.buffer.seconds A token is refreshed at least this long before it expires.
sasl.login.refresh.min.period.seconds A token is not refreshed before this age.
sasl.kerberos.service.name The name of this service in Kerberos.
sasl.kerberos.kinit.cmd The command that renews Kerberos tickets.
sasl.kerberos.min.time.before.relogin The shortest time between two Kerberos logins.
sasl.kerberos.principal.to.local.rules The rules that derive a user name from a Kerberos principal.
sasl.kerberos.ticket.renew.window.factor The fraction of a ticket's lifetime after which it is renewed.
sasl.kerberos.ticket.renew.jitter The jitter of the time after which a ticket is renewed.
sasl.oauthbearer.token.endpoint.url The URL from which this node retrieves its token.
sasl.oauthbearer.client.credentials.client.id The client id of this node at the identity provider.
sasl.oauthbearer.client.credentials.client.secret The client secret of this node at the identity provider.
sasl.oauthbearer.scope The scope that this node requests for its token.
sasl.oauthbearer.jwt.retriever.class The Java class that retrieves tokens.
sasl.oauthbearer.jwt.validator.class The Java class that validates tokens.
sasl.oauthbearer.expected.audience A token must name one of these audiences.
sasl.oauthbearer.expected.issuer A token must name this issuer.
sasl.oauthbearer.allow.unverified.audience true: tokens are accepted although no expected audience is set.
sasl.oauthbearer.allow.unverified.issuer true: tokens are accepted although no expected issuer is set.
sasl.oauthbearer.clock.skew.seconds The allowed clock skew between this node and the identity provider.
sasl.oauthbearer.scope.claim.name The claim of a token that has its scope.
sasl.oauthbearer.sub.claim.name The claim of a token that has its subject (the user name).
sasl.oauthbearer.jwks.endpoint.url The URL of the public keys (JWKS) that verify tokens.
sasl.oauthbearer.jwks.endpoint.refresh.ms The interval at which the JWKS is refreshed.
sasl.oauthbearer.jwks.endpoint.retry.backoff.ms The initial backoff after a failed attempt to fetch the JWKS.
sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms The maximum backoff after a failed attempt to fetch the JWKS.
sasl.oauthbearer.assertion.file A file with a signed assertion, which this node exchanges for a token.
sasl.oauthbearer.assertion.template.file A JSON file with further fields for assertions.
sasl.oauthbearer.assertion.algorithm The algorithm that signs assertions.
sasl.oauthbearer.assertion.private.key.file The file with the key that signs assertions.
sasl.oauthbearer.assertion.private.key.passphrase The passphrase of the key that signs assertions.
sasl.oauthbearer.assertion.claim.aud The audience that an assertion names.
sasl.oauthbearer.assertion.claim.iss The issuer that an assertion names.
sasl.oauthbearer.assertion.claim.sub The subject that an assertion names.
sasl.oauthbearer.assertion.claim.exp.seconds The time for which an assertion is valid.
sasl.oauthbearer.assertion.claim.nbf.seconds The time before its creation from which an assertion is valid.
sasl.oauthbearer.assertion.claim.jti.include true: each assertion gets a unique id.

ssl.protocol The version of TLS that is preferred.
ssl.enabled.protocols The versions of TLS that are allowed.
ssl.cipher.suites The cipher suites that are allowed. Empty allows all.
ssl.client.auth TLS client authentication: required, requested or none.
ssl.endpoint.identification.algorithm https: a server's certificate must match its host name. Empty turns the check off.
ssl.principal.mapping.rules The rules that derive a user name from a certificate.
ssl.keystore.type The format of the key store.
ssl.keystore.location The key store, with this node's key and certificate.
ssl.keystore.password The password of the key store.
ssl.keystore.key This node's private key as PEM text.
ssl.keystore.certificate.chain This node's certificates as PEM text.
ssl.key.password The password of this node's private key.
ssl.truststore.type The format of the trust store.
ssl.truststore.location The trust store, with the trusted certificates.
ssl.truststore.password The password of the trust store.
ssl.truststore.certificates The trusted certificates as PEM text.
ssl.allow.dn.changes true: a running node accepts a new certificate with another subject.
ssl.allow.san.changes true: a running node accepts a new certificate with other subject alternative names.
ssl.engine.factory.class The Java class that sets up TLS.
ssl.provider The Java provider of TLS.
ssl.keymanager.algorithm The algorithm with which Java selects this node's key.
ssl.trustmanager.algorithm The algorithm with which Java validates certificates.
ssl.secure.random.implementation The source of random numbers for TLS in Java.
`;
