/** Lets `docker compose config` and ottla read the same project, and lists the differences. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { CommandError } from '../../../../../src/cli/framework/error.ts';
import { composeFiles } from '../../../../../src/cli/ottla/compose/files.ts';
import { nodeFileSystem } from '../../../../../src/common/base/system/files/file-system.ts';
import { ClusterError } from '../../../../../src/local/cluster/layout.ts';
import { ParseContext } from '../../../../../src/local/compose/document/parse-context.ts';
import { type ComposeFile, readComposeFile } from '../../../../../src/local/compose/project/file.ts';
import { isActive, warningsOf } from '../../../../../src/local/compose/project/problems.ts';
import { run } from '../../../../support/processes.ts';

export interface Project {
  readonly files: Readonly<Record<string, string | Buffer>>;
  readonly env?: Readonly<Record<string, string>>;
  /** The values of -f, --env-file and --profile. */
  readonly named?: readonly string[];
  readonly envFiles?: readonly string[];
  readonly profiles?: readonly string[];
  /** The directory in the project where the command runs. */
  readonly cwd?: string;
}

interface DockerService {
  readonly image?: string;
  readonly environment?: Record<string, string | null>;
  readonly ports?: { target: number; published?: string; protocol: string }[];
  readonly volumes?: { type: string; source?: string; target: string; read_only?: boolean }[];
  readonly volumes_from?: string[];
  readonly tmpfs?: string[];
  readonly secrets?: { source: string; target?: string }[];
  readonly configs?: { source: string; target?: string }[];
  readonly entrypoint: string[] | null;
  readonly command: string[] | null;
  readonly profiles?: string[];
  readonly depends_on?: Record<string, unknown>;
  readonly networks?: Record<string, { aliases?: string[] } | null>;
  readonly working_dir?: string;
  readonly hostname?: string;
  readonly container_name?: string;
  readonly network_mode?: string;
  readonly scale?: number;
  readonly deploy?: { replicas?: number };
}

type DockerFiles = Record<string, { file?: string; content?: string }>;

interface DockerProject {
  readonly name: string;
  readonly services?: Record<string, DockerService>;
  readonly secrets?: DockerFiles;
  readonly configs?: DockerFiles;
}

const sorted = (items: readonly string[]): string[] => [...new Set(items)].sort();

function viewOfDocker(json: string): unknown {
  const project = JSON.parse(json.replaceAll('$$', '$')) as DockerProject;
  const services = Object.entries(project.services ?? {}).map(([name, service]) => {
    const files = (section: 'secrets' | 'configs', directory: string) =>
      (service[section] ?? []).map(({ source, target = source }) => {
        const { file = '', content = '' } = project[section]?.[source] ?? {};
        return `${file}${content} at ${posix.resolve(directory, target)} true`;
      });
    const volumes = (service.volumes ?? []).map(
      ({ source = '', target, read_only = false }) => `${source} at ${target} ${read_only}`,
    );
    const tmpfsPaths = [
      ...(service.tmpfs ?? []).map((entry) => entry.replace(/:.*/, '')),
      ...(service.volumes ?? []).flatMap(({ type, target }) => (type === 'tmpfs' ? target : [])),
    ];
    const aliases = Object.values(service.networks ?? {}).flatMap((network) => network?.aliases ?? []);
    const variables = Object.entries(service.environment ?? {}).filter(([key, value]) => key !== '' && value !== null);
    const ports = (service.ports ?? []).filter(({ protocol }) => protocol === 'tcp');
    const view = {
      image: service.image ?? '',
      environment: Object.fromEntries(variables),
      ports: sorted(ports.map(({ published = '0', target }) => `${Number.parseInt(published, 10)}:${target}`)),
      mounts: sorted([...volumes, ...files('secrets', '/run/secrets'), ...files('configs', '/')]),
      tmpfsPaths: sorted(tmpfsPaths),
      hasUnknownMounts: (service.volumes_from ?? []).some((source) => source.startsWith('container:')),
      command: [...(service.entrypoint ?? []), ...(service.command ?? [])],
      profiles: sorted(service.profiles ?? []),
      dependsOn: sorted(Object.keys(service.depends_on ?? {})),
      hostNames: sorted([name, service.hostname ?? name, service.container_name ?? name, ...aliases]),
      hostName: service.hostname,
      workingDirectory: service.working_dir && posix.resolve('/', service.working_dir),
      isOnHostNetwork: service.network_mode === 'host',
      scale: service.scale ?? service.deploy?.replicas ?? 1,
    };
    return [name, view];
  });
  return { name: project.name, services: Object.fromEntries(services) };
}

function viewOfOttla({ project, services, activeProfiles }: ComposeFile): unknown {
  const active = services.filter((service) => isActive(service, activeProfiles));
  const views = active.map(({ name, ports, mounts, tmpfsPaths = [], profiles, dependsOn, hostNames, ...rest }) => [
    name,
    {
      ...rest,
      ports: sorted(ports.map(({ host, container }) => `${host}:${container}`)),
      mounts: sorted(mounts.map((one) => `${one.source}${one.content ?? ''} at ${one.target} ${one.isReadOnly}`)),
      tmpfsPaths: sorted(tmpfsPaths),
      profiles: sorted(profiles),
      dependsOn: sorted(dependsOn),
      hostNames: sorted(hostNames),
    },
  ]);
  return { name: project, services: Object.fromEntries(views) };
}

export interface Verdict {
  /** Undefined when the program has rejected the project. */
  readonly view: unknown;
  readonly messages: string;
}

export async function askDocker(args: readonly string[], cwd: string, env: Project['env']): Promise<Verdict> {
  const { code, stdout, stderr } = await run('docker-compose', [...args, 'config', '--format', 'json'], {
    cwd,
    env: env ?? {},
  });
  return { view: code === 0 ? viewOfDocker(stdout) : undefined, messages: stderr };
}

export async function judge(project: Project, directory: string): Promise<{ docker: Verdict; ottla: Verdict }> {
  const { named = [], envFiles = [], profiles = [] } = project;
  for (const [name, content] of Object.entries(project.files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), content);
  }
  const cwd = join(directory, project.cwd ?? '');
  const flags = { '-f': named, '--env-file': envFiles, '--profile': profiles };
  const args = Object.entries(flags).flatMap(([flag, values]) => values.flatMap((value) => [flag, value]));
  const docker = await askDocker(args, cwd, project.env);
  const env = { ...process.env, ...project.env };
  const context = new ParseContext(nodeFileSystem);
  const options = {
    cwd,
    profiles,
    envFiles: envFiles.map((path) => join(cwd, path)),
    areDiscovered: !named.length,
    context,
  };
  try {
    const file = readComposeFile(composeFiles(named, cwd, env, options), nodeFileSystem, env, options);
    return { docker, ottla: { view: viewOfOttla(file), messages: warningsOf(file).join('\n') } };
  } catch (error) {
    if (!(error instanceof ClusterError || error instanceof CommandError)) throw error;
    return { docker, ottla: { view: undefined, messages: error.message } };
  }
}
