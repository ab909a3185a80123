/** The options that choose a cluster. Every command that connects has all of them, and they may also precede its name. */

import { InvalidArgumentError, type Option } from 'commander';
import { parseTunnels, tunnelText } from '../../common/network/tunnels.ts';
import { option, optionGroup, withAliases } from '../framework/options/option.ts';
import { collectPairs, notEmpty } from '../framework/options/values.ts';
import type { TargetState } from '../framework/target-state.ts';
import { mergedOptions } from './target-options.ts';

/** Adds the value of `--connect-to` to the earlier ones. Throws InvalidArgumentError. */
export function collectTunnels(text: string, earlier?: string): string {
  const tunnels = parseTunnels(earlier === undefined ? text : `${earlier},${text}`);
  if (typeof tunnels === 'string') throw new InvalidArgumentError(tunnels);
  return [...new Set(tunnels.map(tunnelText))].join();
}

export const CONNECT_TO_FLAGS = '--connect-to <from=to>';
export const CONNECT_TO_HELP = 'Tunnel: ADVERTISED_HOST:PORT=LOCAL_HOST:PORT; repeatable';

/** The values are stored in `target`, so that those before and after a subcommand are merged. */
export function targetOptions(target: TargetState): Option[] {
  const single = (flags: string, field: 'bootstrapServer' | 'profile' | 'commandConfig', help: string): Option => {
    const cliOption = option(flags, help, (text) => {
      if (field === 'bootstrapServer' && text.startsWith('-')) throw new InvalidArgumentError('It lacks its value.');
      if ((target.options?.[field] ?? text) !== text) target.repeatedOption = cliOption.long;
      target.options = { ...target.options, [field]: notEmpty(text) };
    });
    return cliOption;
  };
  return optionGroup('Connection options', [
    withAliases(
      single(
        '-b, --bootstrap-server <host:port>',
        'bootstrapServer',
        'Brokers to connect to (default: the local broker)',
      ),
      '--brokers',
    ),
    single('--profile <profile>', 'profile', 'Profile, or instance from ottla ps'),
    single('--command-config <file>', 'commandConfig', 'Client properties, for Java or kcat'),
    option('-X, --command-property <key=value>', 'Client property; repeatable', (text) => {
      target.options = mergedOptions(target.options, { commandProperty: collectPairs(text) });
    }),
    option(CONNECT_TO_FLAGS, CONNECT_TO_HELP, (text) => {
      target.options = { ...target.options, connectTo: collectTunnels(text, target.options?.connectTo) };
    }),
  ]);
}
