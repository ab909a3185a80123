import { request } from 'node:http';
import { parseHostPort } from '../../client/bootstrap.ts';

const MAX_BYTES = 5_000_000;

/** Asks the page of a broker for JSON. Undefined when it is turned off or does not answer in time. */
export function askPage(address: string, path: string, timeoutMs: number): Promise<unknown> {
  return new Promise((resolve) => {
    const place = parseHostPort(address);
    const call = request({ ...place, path, timeout: timeoutMs }, (response) => {
      const chunks: Buffer[] = [];
      let sizeBytes = 0;
      response.on('data', (chunk: Buffer) => {
        chunks.push(chunk);
        sizeBytes += chunk.length;
        if (sizeBytes > MAX_BYTES) call.destroy();
      });
      response.on('end', () => resolve(response.statusCode === 200 ? parseJson(chunks) : undefined));
    });
    call.on('timeout', () => call.destroy());
    call.on('error', () => resolve(undefined));
    call.on('close', () => resolve(undefined));
    call.end();
  });
}

function parseJson(chunks: readonly Buffer[]): unknown {
  try {
    return JSON.parse(Buffer.concat(chunks).toString());
  } catch {
    return undefined;
  }
}
