// Loaded before a node, this holds back its fetches of the metadata log. The node then learns of each change late.
const { Socket } = require('node:net');

const DELAY_MS = 200;
const write = Socket.prototype.write;
const late = new WeakSet();

/** @type {(this: import('node:net').Socket, ...args: Parameters<typeof write>) => boolean} */
function writeLate(...args) {
  if (Buffer.from(args[0]).includes('raft-client-')) late.add(this);
  if (!late.has(this)) return write.apply(this, args);
  setTimeout(() => this.destroyed || write.apply(this, args), DELAY_MS);
  return true;
}

Object.assign(Socket.prototype, { write: writeLate });
