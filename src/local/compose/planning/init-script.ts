/** Runs the command of a service with tools that only record their calls. */

import { systemClock } from '../../../common/base/clock.ts';
import { attempt } from '../../../common/base/errors.ts';
import { isLocalhost } from '../../../common/base/hosts.ts';
import { TextError } from '../../../common/base/text/decode.ts';
import { ClusterError } from '../../cluster/layout.ts';
import { ContainerFiles } from '../container/container-files.ts';
import { mountsWithTmpfs } from '../document/mounts.ts';
import type { ComposeFile } from '../project/file.ts';
import { serviceKindOf } from '../project/images.ts';
import type { ComposeService } from '../project/service.ts';
import { type Call, isBuffered, type Result, SUCCESS } from '../script/call.ts';
import { Gaps } from '../script/gaps.ts';
import { Guesses } from '../script/guesses.ts';
import { ScriptError } from '../script/host.ts';
import { STARTS_BROKER } from '../script/image.ts';
import { isReadOnly, splitAtTools, toolNameOf, toolOfCommand } from '../script/tools.ts';
import { ABANDONED_WAIT } from '../script/waits.ts';
import { addressFinder } from './init-addresses.ts';
import type { ServiceAddress } from './plan.ts';
import { bootstrapServerOf, type CommandEffects, effectsOfCalls, optionsOf, type RecordedCall } from './topics.ts';

/** How often a script runs again with another guess. */
const MAX_RERUNS = 8;
const ADDRESS_ARG =
  /^--?(?:(?:bootstrap[\w-]*|broker-list|zookeeper)[ =]|authorizer-properties[ =]zookeeper\.connect=)(.+)$/s;
const MERGED_WARNING =
  'its command has several tools on one line, which would fail in Docker; quote the script, or end each command with ;';

export interface InitContext {
  /** True for the host name of a service that ottla runs or replaces. */
  readonly isKafkaHost: (host: string) => boolean;
  /** See {@link addressFinder}. */
  readonly addressOf: (address: string, caller: ComposeService) => string | undefined;
  /** The topics of the cluster at an address, before the script. */
  readonly topicsAt: (bootstrapServer: string) => Promise<readonly string[]>;
  /** Throws to end the script. */
  readonly checkInterrupt?: (() => void) | undefined;
}

export interface InitResult extends CommandEffects {
  readonly service: ComposeService;
  readonly warnings: readonly string[];
  /** False when the script has failed, lacks a value, or has passed over a password, so that it may have more users. */
  readonly isComplete: boolean;
  /** The bootstrap servers that the script has asked for their topics. */
  readonly listedAt: ReadonlySet<string>;
}

/** The context before any broker runs. */
export function initContextOf(
  file: ComposeFile,
  checkInterrupt: InitContext['checkInterrupt'],
  brokers: Readonly<Record<string, ServiceAddress>>,
): InitContext {
  const hosts = file.allServices.flatMap((service) => (serviceKindOf(service) === 'other' ? [] : service.hostNames));
  return {
    isKafkaHost: (host) => isLocalhost(host) || hosts.includes(host),
    addressOf: addressFinder(file, brokers),
    topicsAt: async () => [],
    checkInterrupt,
  };
}

type RecordedTool = Pick<Call, 'name' | 'args' | 'routes'>;

class ToolRecorder {
  readonly calls: RecordedCall[] = [];
  readonly gaps = new Gaps();
  readonly listedAt = new Set<string>();
  readonly guesses: Guesses;
  readonly warnings = new Set<string>();
  readonly #service: ComposeService;
  readonly #context: InitContext;
  /** Whether each topic exists, by the bootstrap server at which the script has created or deleted it. */
  readonly #changes = new Map<string, Map<string, boolean>>();

  constructor(service: ComposeService, context: InitContext, guesses: Guesses) {
    this.#service = service;
    this.guesses = guesses;
    this.#context = context;
  }

  /** Each command of a call runs on its own. Docker would not run the later ones, so they shorten no retention. */
  async run(call: RecordedTool): Promise<Result> {
    const [[, ...args] = [], ...later] = splitAtTools([call.name, ...call.args]);
    let result = await this.#runOne({ ...call, args }, false);
    for (const [program = '', ...laterArgs] of later) {
      const name = toolNameOf(program);
      if (name === undefined) continue;
      this.warnings.add(MERGED_WARNING);
      result = await this.#runOne({ ...call, name, args: laterArgs }, true);
    }
    return result;
  }

  /** The words with the name of the project's service in their address; undefined for the address of another cluster. */
  #inProject(words: readonly string[]): string[] | undefined {
    const mapped = [...words];
    for (const [i, word] of words.entries()) {
      const [, address] =
        ADDRESS_ARG.exec(word.startsWith('-') ? word : `${words[i - 1]?.replace(/=.*/s, '-')} ${word}`) ?? [];
      const own = address && this.#context.addressOf(address, this.#service);
      if (address && own === undefined) return void this.gaps.add(`the cluster at ${address}`, 'missing');
      if (own) mapped[i] = word.slice(0, -(address?.length ?? 0)) + own;
    }
    return mapped;
  }

  async #runOne(call: RecordedTool, isGuess: boolean): Promise<Result> {
    const words = this.#inProject([call.name, ...call.args]);
    if (words === undefined) return { code: 0, stdout: this.#unknownOutput(call) };
    if (!isReadOnly(call) && call.name !== 'kafka-storage') this.gaps.addFrom(words.join());
    const options = optionsOf(words, 'kafka-topics');
    // The first call that creates a topic decides its configs.
    const isRepeated =
      options?.has('create') && this.#changes.get(bootstrapServerOf(options))?.get(options.get('topic')?.[0] ?? '');
    if (!isRepeated) this.calls.push({ words, isGuess: isGuess || this.gaps.hits > 0 });
    if (options !== undefined) return this.#topicsTool(call, options);
    // Such a call fails for a topic or user that does not exist.
    const isCheck = isReadOnly(call) && call.args.some((arg) => /^--(?:topic|entity-name|user)/.test(arg));
    const code = isCheck ? this.guesses.exitCode(call.name, 0) : 0;
    if (code !== 0) this.gaps.add(`the output of ${call.name}`, 'missing');
    return { code, stdout: this.#unknownOutput(call) };
  }

  /** The tab tells `grep` that the text is from a tool. */
  #unknownOutput({ name, routes }: RecordedTool): string {
    return isBuffered(routes.stdout) ? `\t${this.gaps.placeholder(`the output of ${name}`)}\n` : '';
  }

  /** Creating never fails, so that a second `up` reaches the topics that were added to the script. */
  async #topicsTool(call: RecordedTool, options: ReadonlyMap<string, readonly string[]>): Promise<Result> {
    const topic = options.get('topic')?.[0];
    const address = bootstrapServerOf(options);
    const changes = this.#changes.get(address) ?? new Map<string, boolean>();
    this.#changes.set(address, changes);
    if (topic !== undefined && (options.has('create') || options.has('delete')))
      changes.set(topic, options.has('create'));
    if (options.has('create')) return { code: 0, stdout: `Created topic ${topic}.\n` };
    const needsTopic = options.has('describe') && topic !== undefined && !options.has('if-exists');
    if (!isReadOnly(call) || !(needsTopic || isBuffered(call.routes.stdout))) return SUCCESS;
    if (!options.has('list') && !options.has('describe')) return { code: 0, stdout: this.#unknownOutput(call) };
    this.listedAt.add(address);
    const all = new Set([...(await this.#context.topicsAt(address)), ...changes.keys()]);
    const pattern = attempt(() => new RegExp(`^(?:${topic?.replaceAll(',', '|') ?? '.*'})$`));
    const names = [...all].filter((name) => changes.get(name) !== false && pattern?.test(name)).sort();
    if (needsTopic && names.length === 0) {
      // Old versions of the tool print nothing, and scripts rely on either.
      const isSilent = call.routes.stdout === 'pipe' && this.guesses.exitCode('the text for a missing topic', 0) !== 0;
      const text = `Error while executing topic command : Topic '${topic}' does not exist as expected\n`;
      return { code: 1, stdout: isSilent ? '' : text };
    }
    const lineOf = (name: string): string =>
      options.has('list') ? `${name}\n` : `Topic: ${name}${this.#unknownOutput(call)}`;
    return { code: 0, stdout: names.map(lineOf).join('') };
  }
}

/** Resolves to the reason when the script fails. */
async function interpret(
  service: ComposeService,
  files: ContainerFiles,
  recorder: ToolRecorder,
  context: InitContext,
): Promise<string | undefined> {
  const { runScript } = await import('../script/run/run-script.ts');
  let shellError = '';
  try {
    const code = await runScript(service.command, {
      service,
      files,
      env: service.environment,
      mayLackVariable: () => false,
      gaps: recorder.gaps,
      guesses: recorder.guesses,
      clock: systemClock,
      isInit: true,
      runTool: (call) => recorder.run(call),
      isListening: (address) => context.isKafkaHost(address.replace(/:\d*$/, '')) || undefined,
      read: async () => Buffer.alloc(0),
      // The script's own output may have passwords.
      async write(stream, data) {
        if (stream === 'stderr') shellError = /^bash(: .*)\s*$/m.exec(String(data))?.[1] ?? shellError;
      },
      warn: (text) => recorder.warnings.add(text),
      checkInterrupt: () => context.checkInterrupt?.(),
    });
    return code === 0 ? undefined : `its script has ended with exit code ${code}${shellError}`;
  } catch (error) {
    if (error instanceof ScriptError) return `its script has failed: ${error.message}`;
    throw error instanceof TextError
      ? new ClusterError(`${service.name} cannot start: its script ${error.message}`, { cause: error })
      : error;
  }
}

/** Counts the lines that set a password, in the command and in the files that the script reads. */
class InitFiles extends ContainerFiles {
  readonly #texts: Set<string>;

  constructor(service: ComposeService) {
    super(mountsWithTmpfs(service));
    this.#texts = new Set([service.command.join(' ')]);
  }

  get passwordLines(): number {
    return [...this.#texts].flatMap((text) => text.match(/^[^#\n]*SCRAM-SHA-\d+=/gm) ?? []).length;
  }

  override read(path: string): Buffer {
    const content = super.read(path);
    if (content.includes('SCRAM-SHA-')) this.#texts.add(String(content));
    return content;
  }
}

async function runOnce(service: ComposeService, context: InitContext, guesses: Guesses): Promise<InitResult> {
  const files = new InitFiles(service);
  const recorder = new ToolRecorder(service, context, guesses);
  const { warnings } = recorder;
  const tool = toolOfCommand(service.command, files, service.workingDirectory);
  if (tool !== undefined) await recorder.run({ ...tool, routes: { stdin: 'null', stdout: 'null', stderr: 'null' } });
  const isScript =
    tool === undefined && !service.command.every((word) => STARTS_BROKER.test(word) && files.isUnknown(word));
  const failure = isScript ? await interpret(service, files, recorder, context) : undefined;
  const effects = effectsOfCalls(recorder.calls, service.name);
  const { topics, configs, grants, skipped } = effects;
  const hasChanges = [topics, configs, grants, skipped].some(({ length }) => length > 0);
  // The script of a broker mostly prepares the image, which is not needed.
  const isRelevant = hasChanges || serviceKindOf(service) !== 'broker';
  const { gaps } = recorder;
  const missing = gaps.names('missing').join(', ');
  // Another gap mostly names what the script waits for.
  const assumed = [...gaps.mentioned]
    .filter((name) => !gaps.names('missing').includes(name) && (name !== ABANDONED_WAIT || gaps.names().length === 1))
    .join(', ');
  if (isRelevant && missing) warnings.add(`its script uses what ottla cannot provide: ${missing}`);
  if (isRelevant && assumed) warnings.add(`its script has run without ${assumed}`);
  if (failure !== undefined) warnings.add(failure);
  const passwordCount = recorder.calls.flatMap(({ words }) => words.join().match(/SCRAM-SHA-\d+=/g) ?? []).length;
  const hasSkippedUsers =
    passwordCount < files.passwordLines || skipped.some((name) => /^kafka-(?:configs|storage)/.test(name) && missing);
  return {
    ...effects,
    service,
    warnings: [...warnings],
    isComplete: failure === undefined && !hasSkippedUsers,
    listedAt: recorder.listedAt,
  };
}

const creationsOf = ({ topics, grants }: InitResult): Set<string> =>
  new Set([...topics.map(({ name }) => name), ...grants.map((grant) => JSON.stringify(grant))]);

/**
 * Finds what the command of a service creates. Nothing is changed, also not in its mounts. A condition that ottla cannot
 * decide is mostly a check for readiness or existence, so it gets the answer with which the script creates more.
 */
export async function effectsOfCommand(service: ComposeService, context: InitContext): Promise<InitResult> {
  const first = new Guesses();
  let best = await runOnce(service, context, first);
  const conditions = first.made;
  const inverted: string[] = [];
  let reruns = 0;
  for (const [condition, isLikely] of conditions) {
    const before = creationsOf(best);
    const hasDoneItsWork = before.size > 0 || (best.isComplete && best.listedAt.size > 0);
    if (isLikely && hasDoneItsWork) continue;
    if (++reruns > MAX_RERUNS) break;
    const guesses = new Guesses([...inverted, condition]);
    const result = await runOnce(service, context, guesses);
    const after = creationsOf(result);
    if ([...before].some((each) => !after.has(each))) continue;
    const further = [...guesses.made].filter(([each]) => !conditions.has(each));
    if (after.size > before.size) best = result;
    if (best === result || further.length > 0) inverted.push(condition);
    for (const each of further) conditions.set(...each);
  }
  return best;
}
