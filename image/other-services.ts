/** Recognizes a service that was a ZooKeeper or a schema registry before it got this image. It must not start one more broker. */
import type { Container } from '../src/local/compose/container/container.ts';

export const ZOOKEEPER_ADVICE = 'ottla needs no ZooKeeper. Delete this service, and its name in each depends_on';
export const REGISTRY_ADVICE =
  "ottla's broker has a schema registry. Delete this service, publish its port 8081 on the broker, give the broker this service's " +
  'name as a network alias, and set OTTLA_OPTIONS="--schema-registry --allowed-host NAME" there, with that name';

/** Only the servers read these variables. Their clients' variables, such as SCHEMA_REGISTRY_URL, may be in any container. */
const SERVICES = [
  {
    name: 'a ZooKeeper',
    variable:
      /^(?:ZOOKEEPER_(?:(?:SECURE_)?CLIENT_PORT|TICK_TIME|SERVER_ID|SERVERS|(?:INIT|SYNC)_LIMIT)|ZOO_\w+|ALLOW_ANONYMOUS_LOGIN)$/,
    host: /^(?:zookeeper|zoo|zk)-?\d*$/,
    advice: ZOOKEEPER_ADVICE,
  },
  {
    name: 'a schema registry',
    variable:
      /^(?:SCHEMA_REGISTRY_(?:HOST_NAME|LISTENERS|ADVERTISED_HOSTNAME|DEBUG|KAFKA(?:STORE)?_\w+)|KARAPACE_BOOTSTRAP_URI)$/,
    host: /^schema-?registry-?\d*$/,
    advice: REGISTRY_ADVICE,
  },
];
/** The properties that come from a client's variables, such as KAFKA_BOOTSTRAP_SERVERS. */
const CLIENT_PROPERTY = /^(?:bootstrap\.servers?$|brokers?$|host$|security\.protocol$|sasl\.|ssl\.)/;

/** Throws an Error with the advice when a container has the signs of another service, and no setting of a broker. */
export function checkIsBroker(container: Container, hostName: string): void {
  if ([...container.properties.keys()].some((name) => !CLIENT_PROPERTY.test(name))) return;
  if (['OTTLA_OPTIONS', 'KAFKA_CREATE_TOPICS'].some((name) => container.variable(name) !== undefined)) return;
  for (const { name, variable, host, advice } of SERVICES) {
    const found = Object.keys(container.service.environment).find((each) => variable.test(each));
    if (found === undefined && !host.test(hostName)) continue;
    const sign = found === undefined ? `the host name ${hostName}` : found;
    throw new Error(
      `this container has ${sign} and no setting of a broker, so it seems to be ${name}. ${advice}. ` +
        'If it is meant to be a broker, set KAFKA_NODE_ID=1',
    );
  }
}
