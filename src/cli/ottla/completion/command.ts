import { defineCommand } from '../../framework/declaration.ts';
import { usageError } from '../../framework/error.ts';

/** The first argument of the completion scripts when they ask for candidates. The words of the command line follow. */
const CANDIDATES = 'candidates';

export const command = defineCommand({
  name: 'completion',
  summary: 'Print the completion script for bash, zsh or fish',
  description: "It completes ottla's and Kafka's commands, options, topics, groups and nodes.",
  arguments: { '[shell...]': 'bash, zsh or fish' },
  examples: {
    'source <(ottla completion bash)': 'bash: put this line into ~/.bashrc',
    'source <(ottla completion zsh)': 'zsh: put this line into ~/.zshrc, after compinit',
    'ottla completion fish | source': 'fish: put this line into ~/.config/fish/config.fish',
  },
  takesCommandLine: true,
  configure: (parser) => parser.usage('<shell>').passThroughOptions(),
  async run([shell, ...words], _options, io) {
    if (shell === CANDIDATES) {
      const candidates = await (await import('./candidates.ts')).candidatesFor(words, io);
      io.stdout.write(candidates.map(({ word, help = '' }) => `${word}\t${help}\n`).join(''));
      return;
    }
    const { isShell, shellScript } = await import('./scripts.ts');
    if (shell === undefined || !isShell(shell))
      throw usageError(
        shell === undefined ? 'missing shell' : `unknown shell ${JSON.stringify(shell)}`,
        'Use bash, zsh or fish.',
      );
    io.stdout.write(shellScript(shell, io.commands));
  },
});
