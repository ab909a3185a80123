/** The allowed imports of src. The order of the layers comes from the tree in docs/ARCHITECTURE.md. */

/**
 * What each module may import, besides itself and `base`. A word is the name of a module, optionally followed by a path
 * in it; `type:` allows only `import type`, and `npm:` names a package.
 */
export const MODULES: Readonly<Record<string, string>> = {
  base: 'npm:fs-native-extensions npm:cross-spawn npm:yaml npm:re2js',
  configs: '',
  protocol: '',
  records: 'npm:@node-rs/crc32 npm:snappy npm:lz4-napi npm:@bokuweb/zstd-wasm',
  security: 'protocol records configs',
  network: 'security protocol',
  log: 'records configs',
  raft: 'log protocol records configs',
  metadata: 'security protocol records configs',
  'coordinator-common': 'protocol records',
  'transaction-coordinator': 'coordinator-common protocol records',
  share: 'coordinator-common protocol records',
  'group-coordinator': 'share coordinator-common protocol records npm:re2js',
  broker: 'server common',
  client: 'network protocol records',
  http: 'client network security protocol type:broker/broker-view.ts type:broker/http-gateway.ts',
  inspect: 'client network protocol records type:broker/broker-view.ts type:broker/operations.ts npm:re2js',
  operations: 'inspect client network protocol configs type:broker/operations.ts',
  doctor: 'inspect http client network protocol records configs type:broker/broker-view.ts type:broker/faults/types.ts',
  'schema-registry': 'client network protocol records npm:re2js',
  cluster: 'operations inspect client network security protocol configs',
  compose: 'cluster operations inspect client network security protocol configs npm:yaml npm:just-bash npm:jq-wasm',
  'test-api': `cluster schema-registry operations inspect http client common type:doctor type:broker/broker-view.ts
    type:broker/faults/types.ts type:broker/operations.ts npm:valibot npm:@valibot/to-json-schema`,
  metrics: 'doctor inspect http client metadata security protocol type:broker/broker-view.ts',
  'web-ui': `test-api cluster schema-registry admin http client metadata common type:broker/broker-view.ts
    npm:preact npm:@preact/signals npm:uplot npm:@dagrejs/dagre`,
  node: `services cluster schema-registry doctor inspect http client network security protocol configs
    broker/index.ts broker/broker-view.ts broker/http-gateway.ts broker/operations.ts`,
  instances: 'node test-api local client network security configs',
  testing: 'node test-api cluster http client security protocol configs type:doctor npm:valibot',
  cli: `instances node/options test-api local schema-registry admin http client network security configs
    npm:commander npm:inquirer npm:chalk npm:cli-table3 npm:cli-progress npm:re2js`,
  'index.ts': 'testing test-api doctor cluster',
  'library.ts': 'index.ts testing',
};

/** Further imports for the commands that run a node, read its files, or print the records of its internal topics. */
export const EXCEPTIONS: readonly (readonly [RegExp, string])[] = [
  [/^cli\/ottla\/(?:serve|ui)\//, 'node log metadata raft common'],
  [
    /^cli\/kafka\/(?:storage\/|dump-log\/|formatters\/(?:coordinator-|schema-json|bigint-reader))/,
    'node server common',
  ],
];

/** A command is a directory of `cli` with a command.ts. These may import another one; all others share code through other directories. */
export const IMPORTS_BETWEEN_COMMANDS: Readonly<Record<string, string>> = {
  'kafka/server-start -> ottla/serve': 'it translates its command line and runs ottla serve',
  'kafka/zookeeper-server-start -> kafka/server-start': 'it starts its controller as that script starts a broker',
  'kafka/preferred-replica-election -> kafka/leader-election': 'it is that tool with fixed options',
  'kafka/schema-console -> kafka/console-consumer': 'it is that tool with another default formatter',
  'kafka/schema-console -> kafka/console-producer': 'it is that tool with another default reader',
  'ottla/tail -> ottla/consume': 'it is that command with the options of tail',
  'ottla/configs -> ottla/topics': 'it takes units and finds topics as ottla topics alter does',
  'ottla/completion -> ottla/schemas': 'it lists the subjects of the registry that the command would use',
  'ottla/compose -> ottla/cluster': 'it runs clusters, and reports them as ottla cluster does',
  'kafka/consumer-groups -> ottla/doctor': "at a terminal it prints the doctor's finding under the table of a group",
  'kafka/streams-application-reset -> kafka/streams-groups':
    'both find and delete the internal topics of a streams group',
};
