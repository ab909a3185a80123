import { InvalidArgumentError } from 'commander';
import { isUuid } from '../../../base/uuid.ts';
import type { NodeOptions } from '../../../node/start-node.ts';

const CONTROLLER = /^(\d+)@(?:\[([^\]]+)\]|([^[\]:@]+)):(\d+):(.+)$/;

/** Reads `ID@HOST:PORT:DIRECTORY_ID,...`, the format of `kafka-storage format --initial-controllers`. */
export function initialControllers(text: string): NonNullable<NodeOptions['initialControllers']> {
  return text.split(',').map((part) => {
    const [, id, ipv6, host, port, directoryId = ''] = CONTROLLER.exec(part.trim()) ?? [];
    if (id === undefined) {
      throw new InvalidArgumentError(`each must be ID@HOST:PORT:DIRECTORY_ID, received ${JSON.stringify(part)}.`);
    }
    if (!isUuid(directoryId)) {
      const what = `the directory id of controller ${id} must be a UUID in base64`;
      throw new InvalidArgumentError(`${what}, received ${JSON.stringify(directoryId)}.`);
    }
    return { id: Number(id), host: ipv6 ?? host ?? '', port: Number(port), directoryId };
  });
}
