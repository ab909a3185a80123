/** A program for start-up.test.ts. It prints the schemas that a new process builds, because other tests have built most of them. */
import { join } from 'node:path';
import { metadataRequest, metadataResponse } from '../../../../src/common/protocol/messages/03-metadata.ts';
import { api } from '../../../../src/library.ts';
import { allSchemas, kafkaName } from '../../../common/protocol/all-schemas.ts';
import { loadTool, toolNames } from '../../../support/commands.ts';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';
import { connectTo } from '../../../support/raw-client.ts';

const builtSchemas = (): string[] => allSchemas.filter((schema) => schema.isBuilt).map(kafkaName);

for (const name of toolNames()) await loadTool(name);
const afterLoading = builtSchemas();

const directory = createTempDir();
const broker = await api.startBroker({ dataDir: join(directory, 'data') });
const connection = await connectTo(broker.bootstrapServers);
await connection.send(metadataRequest, metadataResponse, 9, { topics: [] });
connection.close();
const afterMetadata = builtSchemas();
await broker.close();
removeTempDir(directory);

console.log(JSON.stringify({ all: allSchemas.length, afterLoading, afterMetadata }));
