// Loaded with `node --require` before a command of ottla. At the end it prints the options of all commander commands, also the
// hidden ones. It finds the commands by the listener that commander adds for each option.
const { EventEmitter } = require('node:events');
const { writeSync } = require('node:fs');

/** @type {Set<import('commander').Command>} */
const commands = new Set();
const { on } = EventEmitter.prototype;
/** @type {(this: import('commander').Command, name: string | symbol, listener: () => void) => unknown} */
EventEmitter.prototype.on = function (name, listener) {
  if (String(name).startsWith('option:')) commands.add(this);
  return on.call(this, name, listener);
};

/** @type {(command: import('commander').Command, path: string) => [string, string[]][]} */
const optionsOf = (command, path) => [
  [
    path,
    command.options.flatMap(({ short, long, required }) =>
      [short, long].flatMap((flag) => (flag ? `${flag}${required ? '=' : ''}` : [])),
    ),
  ],
  ...command.commands.flatMap((verb) => optionsOf(verb, `${path} ${verb.name()}`)),
];

process.on('exit', () => {
  /** @type {(command: import('commander').Command) => import('commander').Command} */
  const rootOf = (command) => (command.parent ? rootOf(command.parent) : command);
  // From 0.6.0 on, the command that has run stands below a root program.
  const roots = [...new Set([...commands].map(rootOf))].flatMap((root) =>
    root.name() === 'ottla' ? root.commands : root.name().startsWith('ottla') ? root : [],
  );
  const found = roots.flatMap((root) => optionsOf(root, ''));
  writeSync(2, `\nOPTIONS ${JSON.stringify(found)}\n`);
});
