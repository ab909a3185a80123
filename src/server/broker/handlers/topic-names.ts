import { checkTopicName } from '../../metadata/topic-name.ts';

/** True when Kafka allows the topic name. */
export function isValidTopicName(name: string): boolean {
  try {
    checkTopicName(name);
    return true;
  } catch {
    return false;
  }
}
