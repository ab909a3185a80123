/** Reaches the calls for tests as a program in another language does. */
import { join } from 'node:path';
import { BackgroundProcess, repository } from '../../support/processes.ts';
import { type HttpOptions, http } from '../../support/secured-http.ts';
import { until } from '../../support/wait.ts';

/** Sends `POST /clear` or the like. A body that is a text or bytes is sent as it is. */
export async function call(url: string, route: string, body?: unknown, options: HttpOptions = {}) {
  const [method = '', path = ''] = route.split(' ');
  const content = typeof body === 'string' || body instanceof Buffer ? { body } : { json: body as object };
  const { status, text } = await http(`${url}/ottla/v1${path}`, { method, ...content, ...options });
  return { status, json: JSON.parse(text) };
}

export interface Owned {
  readonly url: string;
  readonly bootstrapServers: string;
  readonly variables: Record<string, string>;
  readonly process: BackgroundProcess;
  close(): Promise<void>;
}

/** Starts brokers with `ottla exec`, for as long as this process keeps its stdin open. */
export async function startOwned(...args: string[]): Promise<Owned> {
  const owner = new BackgroundProcess(process.execPath, [
    join(repository, 'bin/ottla'),
    'exec',
    '--until-stdin-ends',
    ...args,
  ]);
  const [line] = await owner.untilPrinted(/\{.*"ready".*\}/);
  const close = async (): Promise<void> => {
    owner.child.stdin.end();
    await until('ottla exec has ended', () => owner.exit);
  };
  return { ...JSON.parse(line), process: owner, close };
}
