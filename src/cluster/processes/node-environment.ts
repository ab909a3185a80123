/**
 * The environment of a node's process. Node.js reads all root certificates at start when NODE_EXTRA_CA_CERTS is set. This takes
 * longer than the rest of a node's start, and only an identity provider needs them. The users of a node are in its properties.
 */
export function nodeEnvironment(needsCertificates: boolean): NodeJS.ProcessEnv {
  const extraCertificates = needsCertificates ? process.env['NODE_EXTRA_CA_CERTS'] : undefined;
  return { ...process.env, NODE_EXTRA_CA_CERTS: extraCertificates, OTTLA_USERS: undefined };
}
