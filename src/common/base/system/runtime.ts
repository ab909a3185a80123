/** False under Bun and Deno. They give a version of Node.js, but only imitate its internals. */
export const isNode = process.versions.bun === undefined && process.versions.deno === undefined;
