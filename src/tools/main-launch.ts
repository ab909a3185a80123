import { join } from 'node:path';
import { receiveOrder, startEarlyProcess } from '../base/system/processes/early-process.ts';
import { nodeEnvironment } from '../cluster/processes/node-environment.ts';
import { loadBundleFrom, loadFileFrom } from './load-bundle.ts';

/** The entry of dist/launch.cjs, which every launcher in bin/ loads. */

/** The tools with `startsDirectly` in tools.json; the build fills this in. `ottla` loads their bundles directly. */
declare const DIRECT_TOOLS: readonly string[];

/** The only option of a broker that gets its other arguments later. */
const EARLY = '--started-early';

/** The exports of a command's bundle. The bundle `ottla` has `runTool`; tools.json names the others. */
interface Command {
  run(argv: readonly string[]): Promise<number>;
  runTool(name: string, argv: readonly string[]): Promise<number>;
}

/** Returns the exports of one of the package's bundles. The bundles load one another with this. */
export function loadBundle(name: string): unknown {
  return loadBundleFrom(`${__dirname}/bundles.dat`, name, require);
}

/** Returns the exports of dist/NAME.js, and keeps its compiled code like that of a bundle. dist/index.js loads the API with this. */
export function loadFile(name: string, digest: string): unknown {
  return loadFileFrom(__dirname, name, digest, require);
}

/** Runs `ottla`, or the tool of a bundle, with the arguments of this process. */
export async function launch(bundle: string): Promise<void> {
  // Node 22 and newer keep the compiled code of the packages that are loaded later.
  if (Number.parseInt(process.versions.node, 10) >= 22) require('node:module').enableCompileCache?.();
  const load = (name: string): Command => loadBundle(name) as Command;
  const argv = process.argv.slice(2);
  const [first = '', ...rest] = argv;
  // The first broker of `ottla exec` boots while this process loads and plans.
  if (bundle === 'ottla' && first === 'exec' && !process.env['OTTLA_USE'])
    startEarlyProcess([join(__dirname, '..', 'bin', 'ottla'), 'serve', EARLY], nodeEnvironment(false));
  if (bundle !== 'ottla') process.exitCode = await load(bundle).run(argv);
  else if (first === 'serve' && rest[0] === EARLY) process.exitCode = await serveWhenOrdered(load(first));
  else if (DIRECT_TOOLS.includes(first)) process.exitCode = await load(first).run(rest);
  else process.exitCode = await load(bundle).runTool('ottla', argv);
}

async function serveWhenOrdered(serve: Command): Promise<number> {
  const args = receiveOrder();
  // The code of a run that fails is not stored; hardly any of it is compiled yet.
  return args === undefined ? 1 : serve.run(args.slice(1));
}
