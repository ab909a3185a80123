/** A temporary data home with the files that brokers and clusters leave. This process stands in for the running nodes. */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { getInstanceByName } from '../../src/cli/instances/choose-instance.ts';
import { systemClock } from '../../src/common/base/clock.ts';
import { randomUuid, systemRandom } from '../../src/common/base/random.ts';
import { nodeFileSystem } from '../../src/common/base/system/files/file-system.ts';
import type { LifecycleContext } from '../../src/instances/context.ts';
import type { LocalInstance } from '../../src/instances/instance.ts';
import { recordPath, writeInstanceRecord } from '../../src/instances/instance-records.ts';
import type { ServeOptions } from '../../src/instances/options/broker-options.ts';
import { lastStartOf } from '../../src/instances/options/last-start.ts';
import { syncInstances } from '../../src/instances/registry.ts';
import { entryOfThisProcess, type RunningNode, registerNode } from '../../src/instances/running-nodes.ts';
import { ClusterLayout, type ClusterSpec } from '../../src/local/cluster/layout.ts';
import { isolatedInstancesEnv } from '../support/system.ts';

export const METADATA_SEGMENT = '__cluster_metadata-0/00000000000000000000.log';

export const remove = (...path: string[]): void => rmSync(join(...path), { recursive: true });

export function write(path: string, text = ''): string {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  return path;
}

export function format(dataDir: string, clusterId: string = randomUuid(systemRandom)): string {
  write(join(dataDir, 'meta.properties'), `cluster.id=${clusterId}\nnode.id=1\nversion=1\n`);
  write(join(dataDir, METADATA_SEGMENT), 'records');
  return clusterId;
}

function entryOf(dataDir: string, clusterId: string, nodeId = 1): RunningNode {
  const fields = {
    roles: ['broker', 'controller'],
    bootstrapServers: `127.0.0.1:700${nodeId}`,
    startedAtMs: Date.now(),
  };
  return entryOfThisProcess({ ...fields, nodeId, clusterId, dataDir, dataDirs: [dataDir] });
}

interface BrokerSetup {
  readonly options?: ServeOptions;
  readonly variables?: NodeJS.ProcessEnv;
  readonly entry?: Partial<RunningNode>;
}

export class DataHome {
  readonly #root = realpathSync.native(mkdtempSync(join(tmpdir(), 'instances-')));
  readonly env = { ...isolatedInstancesEnv(this.#root), XDG_CONFIG_HOME: this.path('config') };

  constructor() {
    onTestFinished(() => remove(this.#root));
  }

  path(name: string): string {
    return join(this.#root, name);
  }

  context(variables: NodeJS.ProcessEnv = {}): LifecycleContext {
    const ignore = (): void => {};
    return {
      env: { ...this.env, ...variables },
      cwd: this.#root,
      clock: systemClock,
      random: systemRandom,
      report: ignore,
      warn: ignore,
      reportWithError: ignore,
      resolveOptions: async () => ({}),
      onInterrupt: () => ignore,
    };
  }

  names(): string[] {
    return syncInstances(this.env).map(({ name }) => name);
  }

  instance(name: string): LocalInstance {
    return getInstanceByName(name, syncInstances(this.env));
  }

  /** A stopped broker in `disk/NAME`, with port 7001. */
  addBroker(name: string, { options, variables, entry = {} }: BrokerSetup = {}) {
    const { dataDir: directory = this.path(`disk/${name}`), logPath = this.path(`ottla/logs/${name}.log`) } = entry;
    const node = { ...entryOf(directory, format(directory, entry.clusterId)), name, ...entry, logPath: write(logPath) };
    const record = {
      name,
      directory,
      node,
      start: lastStartOf({ name, ...options }, undefined, this.context(variables)),
    };
    writeInstanceRecord(record, this.env);
    return { ...record, record, file: recordPath(directory, this.env) ?? '', run: () => registerNode(this.env, node) };
  }

  /** A stopped cluster with SASL, on ports 7001 and 7002. */
  addCluster(name: string, directory = this.path(`disk/${name}`)) {
    const layout = new ClusterLayout(directory, nodeFileSystem);
    const shared = { roles: ['broker', 'controller'], host: '127.0.0.1', isInitialVoter: true } as const;
    const spec: ClusterSpec = {
      version: 1,
      name,
      clusterId: randomUuid(systemRandom),
      nodes: [1, 2].map((id) => ({ ...shared, id, port: 7000 + id, directoryId: randomUuid(systemRandom) })),
      replicationFactor: 2,
      overrides: {},
      security: {
        users: [{ name: 'alice', password: 'secret' }],
        tls: false,
        acls: false,
        nodePassword: 'p',
        droppedNames: [],
      },
    };
    layout.writeSpec(spec);
    for (const { id } of spec.nodes) {
      format(layout.dataDir(id), spec.clusterId);
      write(layout.propertiesPath(id), `node.id=${id}\n`);
    }
    syncInstances(this.env, { newClusters: [directory] });
    const run = (id: number) => registerNode(this.env, entryOf(layout.dataDir(id), spec.clusterId, id));
    return { directory, layout, spec, run, file: recordPath(directory, this.env) ?? '' };
  }
}
