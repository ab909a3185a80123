import { join } from 'node:path';
import type { RaftVoterEndpoint } from '../../../client/admin/cluster/quorum.ts';
import { TextError } from '../../../common/base/text/decode.ts';
import { isUuid, type Uuid } from '../../../common/base/uuid.ts';
import { logDirPath } from '../../../common/configs/log-dirs.ts';
import { listOf, type Properties, readPropertiesFile } from '../../../common/configs/properties.ts';
import type { CommandContext } from '../../framework/context.ts';
import { readSettingsFile } from '../../targeting/command-config.ts';
import { terseError } from '../output/failures.ts';

/** A controller's id, metadata directory id and listeners, from its configuration file and its metadata directory. */
export interface ControllerConfig {
  readonly id: number;
  readonly directoryId: Uuid;
  readonly endpoints: readonly RaftVoterEndpoint[];
}

const HINT = 'Is this a valid controller configuration file?';
const ENDPOINT = /^([A-Za-z0-9_-]+):\/\/\[?([0-9a-zA-Z\-%._:]*)\]?:(-?\d+)$/;

function idOf(properties: Properties): number {
  const text = properties.get('node.id');
  if (text === undefined) throw terseError(`node.id not found in configuration file. ${HINT}`);
  const id = Number(text);
  if (!(id >= 0)) throw terseError(`node.id was negative in configuration file. ${HINT}`);
  if (!(properties.get('process.roles') ?? '').includes('controller')) {
    throw terseError(`process.roles did not contain 'controller' in configuration file. ${HINT}`);
  }
  return id;
}

function directoryIdOf(properties: Properties, cwd: string): Uuid {
  const directory = properties.get('metadata.log.dir') ?? listOf(properties.get('log.dirs')).map(logDirPath)[0];
  if (directory === undefined) throw terseError(`Neither metadata.log.dir nor log.dirs were found. ${HINT}`);
  let meta: Properties;
  try {
    meta = readPropertiesFile(join(directory, 'meta.properties'), cwd);
  } catch (error) {
    const detail = error instanceof TextError && error.problem !== 'missing' ? `: it ${error.reason}` : '';
    throw terseError(`Unable to read meta.properties from ${directory}${detail}`);
  }
  const id = meta.get('directory.id') ?? '';
  if (!isUuid(id)) throw terseError(`No directory id found in ${directory}`);
  return id;
}

function endpointsOf(properties: Properties): RaftVoterEndpoint[] {
  const listeners = new Map<string, RaftVoterEndpoint>();
  for (const text of [...listOf(properties.get('listeners')), ...listOf(properties.get('advertised.listeners'))]) {
    const match = ENDPOINT.exec(text);
    const listener = match?.[1]?.toUpperCase();
    if (listener === undefined) continue;
    const host = match?.[2] ?? '';
    listeners.set(listener, { listener, host: host === '' ? 'localhost' : host, port: Number(match?.[3]) });
  }
  const names = properties.get('controller.listener.names');
  if (names === undefined) throw terseError(`controller.listener.names was not found. ${HINT}`);
  return listOf(names).map((name) => {
    const endpoint = listeners.get(name.toUpperCase());
    if (endpoint === undefined) {
      throw terseError(`Cannot find information about controller listener name: ${name.toUpperCase()}`);
    }
    return endpoint;
  });
}

/** Reads the configuration of a controller to add. Throws CommandError with Kafka's texts. */
export function readControllerConfig(file: string, io: CommandContext): ControllerConfig {
  const { cwd } = io;
  const properties = readSettingsFile(file, io);
  return { id: idOf(properties), directoryId: directoryIdOf(properties, cwd), endpoints: endpointsOf(properties) };
}
