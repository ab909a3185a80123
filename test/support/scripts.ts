/** Runs the scripts of compose services in this process, with tools that record their calls. */

import { Readable } from 'node:stream';
import { NULL_OUTPUT } from '../../src/cli/framework/context.ts';
import { type ExecScript, runExecScript } from '../../src/cli/ottla/compose/exec-script.ts';
import { systemClock } from '../../src/common/base/clock.ts';
import { messageOf } from '../../src/common/base/errors.ts';
import type { Message } from '../../src/common/base/text/hint.ts';
import type { VolumeMount } from '../../src/local/compose/document/mounts.ts';
import { effectsOfCommand } from '../../src/local/compose/planning/init-script.ts';
import { type ExistingCluster, type PlanContext, planCompose } from '../../src/local/compose/planning/plan.ts';
import { planInit } from '../../src/local/compose/planning/plan-init.ts';
import type { ComposeFile } from '../../src/local/compose/project/file.ts';
import type { ComposeService } from '../../src/local/compose/project/service.ts';

export const bindMount = (source: string, target: string, isReadOnly = false): VolumeMount => ({
  source,
  target,
  isReadOnly,
  isExternal: true,
});

export function serviceWith(fields: Partial<ComposeService>): ComposeService {
  const lists = { ports: [], hostNames: [], mounts: [], profiles: [], command: [], dependsOn: [] };
  return {
    name: 'kafka',
    image: 'apache/kafka',
    environment: {},
    isOnHostNetwork: false,
    scale: 1,
    ...lists,
    ...fields,
  };
}

export function initScript(fields: Partial<ComposeService>, existing: readonly string[] = []) {
  return effectsOfCommand(serviceWith(fields), {
    isKafkaHost: (host) => host === 'kafka',
    addressOf: (address) => address,
    topicsAt: async () => existing,
  });
}

/** All that `up` plans. */
export async function planWithScripts<F extends ExistingCluster>(file: ComposeFile, context: PlanContext<F>) {
  const plan = await planCompose(file, context);
  const init = await planInit(file, plan);
  return { ...plan, ...init, warnings: [...plan.warnings, ...init.warnings] };
}

/** The recording tool of {@link execScript} for a real shell. It appends its calls to $CALLS. */
export const RECORDING_TOOL = `#!/bin/sh
name=\${0##*/}
{ printf '%s\\037' "\${name%.sh}" "$@"; case $name in *producer*) cat; printf '\\037' ;; esac; printf '\\036'; } >>"$CALLS"
case " $* " in *' --list '*) printf 'orders\\ntmp-1\\n' ;; *' --fail '*) echo failed >&2; exit 3 ;; esac
`;

/** The last word of a producer's call is its input. `error` has the message when ottla has ended the script. */
export async function execScript(
  script: string | readonly string[],
  { input = '', cwd = process.cwd(), ...options }: Partial<ExecScript> & { input?: string; cwd?: string } = {},
) {
  const result = { calls: [] as string[][], stdout: '', stderr: '', code: 1, error: '' };
  const output = (stream: 'stdout' | 'stderr') => ({
    ...NULL_OUTPUT,
    write(data: Message | Uint8Array) {
      result[stream] += data instanceof Uint8Array ? Buffer.from(data) : data.toString();
    },
  });
  const warnings = { printed: new Set<string>(), hints: new Map() };
  const io = {
    stdin: Readable.from([input]),
    stdout: output('stdout'),
    stderr: output('stderr'),
    warnings,
    clock: systemClock,
    cwd,
  };
  try {
    result.code = await runExecScript({
      io,
      command: typeof script === 'string' ? ['bash', '-c', script] : script,
      service: serviceWith({}),
      variables: { values: { PREFIX: 'tmp-', EMPTY: '' }, mayLackVariable: () => false },
      noContainer: () => new Error('no container'),
      isListening: (address) => address === 'kafka:9092' || undefined,
      async runTool({ name, args }, _files, { stdin = io.stdin }) {
        const records = name.includes('producer') ? [(await Readable.from(stdin).toArray()).join('')] : [];
        result.calls.push([name, ...args, ...records]);
        if (args.includes('--list')) return { code: 0, stdout: 'orders\ntmp-1\n' };
        return args.includes('--fail') ? { code: 3, stderr: 'failed\n' } : { code: 0 };
      },
      ...options,
    });
  } catch (error) {
    result.error = messageOf(error);
  }
  return result;
}
