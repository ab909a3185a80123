import { defineCommand } from '../../framework/declaration.ts';
import { option } from '../../framework/options/option.ts';
import { notEmpty } from '../../framework/options/values.ts';
import { CLUSTER_HINTS } from '../admin/options.ts';
import type { DoctorCommandOptions } from './examine.ts';

export const command = defineCommand({
  name: 'doctor',
  summary: 'Diagnose problems of brokers, topics and consumer groups',
  keywords: 'health check diagnose debug why troubleshoot problem under-replicated stuck',
  options: () => [
    option('-g, --group <group>', 'Only this group, and the topics that it consumes', notEmpty),
    option('-t, --topic <topic>', 'Only this topic, and the groups that consume it', notEmpty),
  ],
  examples: {
    'ottla doctor': 'Diagnose the local broker or cluster',
    'ottla doctor --group invoices': 'Find out why a group is stalled',
    'ottla doctor -b kafka.example.com:9092': 'Diagnose any Kafka cluster',
  },
  connects: true,
  json: 'document',
  exitCodes: { 0: 'No problems', 1: 'Problems were found', 2: 'No broker answers' },
  hints: CLUSTER_HINTS,
  run: async (_args, options: DoctorCommandOptions, io) => (await import('./examine.ts')).runDoctor(options, io),
});
