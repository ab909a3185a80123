/** Streamed responses, with backpressure. */
import type { ServerResponse } from 'node:http';
import type { HttpResult } from './route.ts';

/** Resolves when the socket has drained; false when the client has disconnected. */
function write(response: ServerResponse, text: string): Promise<boolean> {
  return new Promise((resolve) => {
    if (response.destroyed) resolve(false);
    else if (response.write(text)) resolve(true);
    else {
      const finish = (): void => {
        response.off('drain', finish);
        response.off('close', finish);
        resolve(!response.destroyed);
      };
      response.once('drain', finish);
      response.once('close', finish);
    }
  });
}

export async function sendFile(
  file: Extract<HttpResult, { fileName: string }>,
  response: ServerResponse,
): Promise<void> {
  const safeName = file.fileName.replaceAll(/[^\w.-]/g, '_');
  response.writeHead(200, {
    'Content-Type': file.contentType,
    'Content-Disposition': `attachment; filename="${safeName}"`,
    'Cache-Control': 'no-store',
  });
  await file.write({ write: (text) => write(response, text) });
  response.end();
}

/** When the chunks fail, flushes the error trailer and rethrows. The caller then destroys the response. */
export async function sendJsonChunks(
  { jsonChunks, errorTrailer }: Extract<HttpResult, { jsonChunks: unknown }>,
  response: ServerResponse,
  isHead: boolean,
): Promise<void> {
  response.writeHead(200, { 'Content-Type': 'application/json; charset=utf-8', 'Cache-Control': 'no-store' });
  try {
    for await (const chunk of jsonChunks) if (isHead || !(await write(response, chunk))) break;
  } catch (error) {
    if (response.destroyed) return;
    await new Promise((resolve) => response.once('close', resolve).write(errorTrailer(error), resolve));
    throw error;
  }
  response.end();
}
