import { safeLine } from '../../../base/text/escape.ts';
import { describeApiVersions } from '../../../client/admin/cluster/cluster.ts';
import { orMessageAndTrace, withAdmin } from '../../shared/connection/admin-session.ts';
import { JavaException, javaMessageOf } from '../../shared/java/errors.ts';
import { printJson } from '../../shared/json-output.ts';
import { type CommandLine, type CommandLineSpec, parseCommandLine } from '../../shared/options/command-line.ts';
import { draw, terminalTable } from '../../shared/terminal/terminal.ts';
import type { Tool, ToolIo } from '../../shared/tool.ts';
import { apiVersionsOf, apiVersionsText, type NodeVersionRanges } from '../../shared/versions/api-versions-text.ts';
import { BROKER_API_VERSIONS_OPTIONS } from './options.ts';

type ApiVersionsLine = CommandLine<typeof BROKER_API_VERSIONS_OPTIONS>;

const SPEC: CommandLineSpec<typeof BROKER_API_VERSIONS_OPTIONS> = {
  name: 'kafka-broker-api-versions',
  options: BROKER_API_VERSIONS_OPTIONS,
  helpSentence: 'This tool helps to retrieve broker version information.',
  parserErrors: 'message and trace',
  examples: [{ does: 'see which requests each broker understands', line: '--bootstrap-server localhost:9092' }],
};

/** The timeout of Kafka's tool; it is shorter than that of an admin client. */
const TIMEOUT_MS = 5000;

async function printVersions(line: ApiVersionsLine, io: ToolIo): Promise<void> {
  const bootstrapServer = line.valueOf('bootstrap-server') ?? '';
  const address = { bootstrapServer, commandConfig: line.valueOf('command-config') };
  await withAdmin(io, address, async (admin) => {
    const nodes = await describeApiVersions(admin, { timeoutMs: TIMEOUT_MS }).catch((error: unknown) => {
      const addresses = bootstrapServer
        .split(',')
        .map((host, i) => `${host} (id: ${-1 - i} rack: null isFenced: false)`);
      const text = `Request METADATA failed on brokers [${addresses.join(', ')}]`;
      throw new JavaException('java.lang.RuntimeException', text, { cause: error });
    });
    const documents: unknown[] = [];
    for (const { node, versions } of nodes) {
      const name = `${node.host}:${node.port} (id: ${node.id} rack: ${node.rack ?? 'null'} isFenced: false)`;
      if (versions instanceof Error) {
        if (line.output === 'json') documents.push({ node, error: versions.message });
        else io.stdout.write(`${name} -> ERROR: ${javaMessageOf(versions)}\n`);
        continue;
      }
      const ranges: NodeVersionRanges = versions.apiVersions;
      if (line.output === 'json') documents.push({ node, apis: apiVersionsOf(ranges) });
      else if (io.terminal.stdout) {
        const rows = apiVersionsOf(ranges).map((api) => [String(api.key), api.name, api.versions, api.usable]);
        draw(
          io,
          `${safeLine(name)}\n${await terminalTable(['Key', 'Request', 'Versions', 'Usable'], rows, io.columns)}`,
        );
      } else io.stdout.write(`${name} -> ${apiVersionsText(ranges)}\n`);
    }
    if (line.output === 'json') printJson(io, documents);
  });
}

export const tool: Tool = {
  name: 'kafka-broker-api-versions',
  options: SPEC.options,
  answersInJson: true,
  async run(argv, io) {
    const line = parseCommandLine(SPEC, argv, io);
    line.require('bootstrap-server');
    return orMessageAndTrace(() => printVersions(line, io));
  },
};
