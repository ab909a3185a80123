/** Tells the names that people have chosen from the client ids that libraries make up. */

const DEFAULT_ID =
  /^(?:|rdkafka|kcat|kafkacat|kafkajs|sarama|kgo|ruby-kafka|karafka|waterdrop|(?:kafka-python|aiokafka)-(?:producer-)?[\d.]+\w*|console-(?:share-)?(?:producer|consumer)|perf-[a-z-]+-client(?:-\d+)?|ottla-(?:produce|consume))$/;
/** Java's clients add a number, a group or a transactional id. */
const JAVA_DEFAULT_ID = /^(?:producer-.+|consumer-.+|adminclient-\d+)$/s;
const JAVA_LIKE = /^(?:apache-kafka-java|ottla)$/;
const STREAMS_ID =
  /^(.+?)(?:-[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}-(?:admin|global-consumer|.*StreamThread.*)|-(?:Global)?StreamThread\b.*)$/s;
const CONNECT_ID = /^connector-(?:producer|consumer|adminclient|dlq-producer|dlq-adminclient)-(.+)-\d+$/s;
const ROLE = /(?<=.)[-_.](?:producer|consumer|admin|reader|writer)(?:[-_.]?\d+)?$|^(?:producer|consumer)[-_.](?=\D)/i;

/** The name in a client id; empty when the library has made the id up. */
export function chosenName(clientId: string, software: string): string {
  if (DEFAULT_ID.test(clientId)) return '';
  const name = STREAMS_ID.exec(clientId)?.[1] ?? CONNECT_ID.exec(clientId)?.[1];
  return name ?? (JAVA_LIKE.test(software) && JAVA_DEFAULT_ID.test(clientId) ? '' : clientId);
}

/** A name without the role of its client: `billing` for `billing-producer`. */
export function withoutRole(name: string): string {
  return name.replace(ROLE, '');
}
