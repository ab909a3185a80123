import type { ComposeService } from './service.ts';

/** The kinds of services that ottla tells apart. */
export type ServiceKind = 'broker' | 'zookeeper' | 'registry' | 'command' | 'other';

/** Names of Kafka images. The registry before the name does not matter. */
const KAFKA =
  /(?:^|\/)(?:ottla|kafka|kafka-native|cp-kafka|cp-server|cp-enterprise-kafka|confluent-local|fast-data-dev|kafka-lenses-dev)$/;
const ZOOKEEPER = /(?:^|\/)(?:cp-)?zookeeper$/;

const REGISTRY = /(?:^|\/)(?:(?:cp-)?schema-registry|karapace)$/;
/** Karapace's image also has a REST proxy. */
const RUNS_REST_PROXY = /\brest\b|rest_apis\b/;

/** Variables that only a broker has, with any image. */
const BROKER_VARIABLE = /^KAFKA_(?:CFG_)?(?:(?:ADVERTISED_)?LISTENERS|ADVERTISED_HOST_NAME|PROCESS_ROLES)$/;

/** Commands that start the broker inside the images. */
const STARTS_BROKER =
  /\b(?:kafka-server-start|start-kafka)\b|\/etc\/(?:kafka|confluent)\/docker\/run\b|(?:^|[\s/])(?:run|entrypoint|docker-entrypoint)\.sh\b/;
const RUNS_TOOL =
  /\b(?:kafka-[a-z]+(?:-[a-z]+)*(?:\.sh)?|connect-(?:standalone|distributed|mirror-maker)(?:\.sh)?|cub)\s/;

/** Returns the image's name without tag and digest. */
export function imageName(image: string): string {
  return image.replace(/@.*/, '').replace(/:[^/]*$/, '');
}

export function serviceKindOf(service: ComposeService): ServiceKind {
  const name = imageName(service.image);
  if (REGISTRY.test(name)) return RUNS_REST_PROXY.test(service.command.join(' ')) ? 'other' : 'registry';
  const isZooKeeper = ZOOKEEPER.test(name);
  const hasListeners = Object.keys(service.environment).some((variable) => BROKER_VARIABLE.test(variable));
  if (!KAFKA.test(name) && !hasListeners) return isZooKeeper ? 'zookeeper' : 'other';
  const command = service.command.join(' ');
  if (STARTS_BROKER.test(command)) return 'broker';
  if (/\bzookeeper-server-start\b/.test(command)) return 'zookeeper';
  if (RUNS_TOOL.test(`${command} `)) return 'command';
  // An unknown command may prepare something and then start the broker. Listeners or ports show that it does.
  return command === '' || hasListeners || service.ports.length > 0 ? 'broker' : 'command';
}

/** Reads `node.id` or the older `broker.id`, from the properties or from the image's own variables. */
export function nodeIdOf(service: ComposeService, properties: ReadonlyMap<string, string>): number | undefined {
  const { NODE_ID, BROKER_ID } = service.environment;
  const text = properties.get('node.id') ?? properties.get('broker.id') ?? NODE_ID ?? BROKER_ID;
  const id = Number(text);
  return text !== undefined && text !== '' && Number.isInteger(id) && id >= 0 ? id : undefined;
}

/** The cluster id in the image's own variables. */
export function clusterIdVariable({ environment }: ComposeService): string | undefined {
  return environment['CLUSTER_ID'] ?? environment['KAFKA_KRAFT_CLUSTER_ID'] ?? environment['KAFKA_CLUSTER_ID'];
}
