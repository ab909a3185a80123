/** Options that make a kafkajs client independent of the machine. */
import { connect } from 'node:net';
import type { KafkaConfig } from 'kafkajs';

/** For a test that checks the client's address. A broker advertises `localhost`, which is ::1 first on many machines. No TLS. */
export const OVER_IPV4 = {
  socketFactory: ({ host, port, onConnect }) => connect({ host, port, family: 4 }, onConnect),
} satisfies Partial<KafkaConfig>;

/** For a client without retries. By default, kafkajs allows one second for the connection and for its first response. */
export const PATIENT_CONNECT = { connectionTimeout: 60_000, authenticationTimeout: 60_000 };
