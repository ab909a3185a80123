/** `--fault`, for the commands that start brokers. */
import { Option } from 'commander';
import type { FaultRule } from '../../../control/faults/types.ts';
import { collect } from './ottla-command.ts';

export function faultOption(): Option {
  return new Option('--fault <json>', 'a fault from the start: {"api":"Produce","delayMs":2000}; repeatable').argParser(
    (text: string, previous: string[] = []) => collect(text, previous),
  );
}

/** Throws KafkaError INVALID_REQUEST for a wrong rule. */
export async function faultRulesOf(texts: readonly string[] = []): Promise<FaultRule[]> {
  return texts.length === 0 ? [] : (await import('../../../control/faults/rule.ts')).parseRules(texts);
}
