/** Hints that name the other running instances, when a command may have gone to the wrong one. */
import { basename } from 'node:path';
import { safeLine } from '../../common/base/text/escape.ts';
import { listDirectory } from '../../instances/instance-records.ts';
import type { CommandContext } from '../framework/context.ts';
import {
  addressesOf,
  clusterText,
  type LocalBrokers,
  localClusters,
  nameOfCluster,
  sharesAddress,
} from '../targeting/local-default.ts';

/** A hint stays readable on a machine with many instances. */
const MAX_NAMED = 5;

/** The instances that run on other ports; undefined when there is none. */
export function runningElsewhereText({ port }: { readonly port: number }, env: NodeJS.ProcessEnv): string | undefined {
  const others = localClusters(env).filter((cluster) => !sharesAddress(`localhost:${port}`, addressesOf(cluster)));
  const texts = others.slice(0, MAX_NAMED).map((cluster) => clusterText(cluster, env));
  const more = others.length > MAX_NAMED ? ` and ${others.length - MAX_NAMED} more` : '';
  return texts.length === 0 ? undefined : safeLine(`Running at other addresses: ${texts.join(', ')}${more}.`);
}

/** It looks at the directories of the partitions, because the command has no credentials for other instances. */
function hasTopic(cluster: LocalBrokers, topic: string): boolean {
  const paths = cluster.flatMap(({ dataDirs, dataDir }) => dataDirs ?? dataDir ?? []).flatMap(listDirectory);
  return paths.some((path) => /^(.+)-\d+$/.exec(basename(path))?.[1] === topic);
}

/** The hint for a topic that the target lacks and another running instance has; else undefined. */
export function topicElsewhereHint(topic: string, { env, target }: CommandContext): string | undefined {
  const { bootstrapServers = '' } = target.resolved ?? {};
  const other = localClusters(env).find(
    (cluster) => !sharesAddress(bootstrapServers, addressesOf(cluster)) && hasTopic(cluster, topic),
  );
  return (
    other && safeLine(`${clusterText(other, env)} has ${topic}. To use it, add --profile ${nameOfCluster(other, env)}.`)
  );
}
