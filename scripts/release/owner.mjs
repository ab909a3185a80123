// The facts that only the owner of the project has. They come from variables, and go into the artifacts but never into the clone.
import { ScriptError } from '../build/steps.mjs';

/** @typedef {{ url: string, name?: string, email?: string }} Owner */

/**
 * Returns undefined when no variable names a repository. docs/internals/releasing.md lists the variables.
 * @param {NodeJS.ProcessEnv} env
 * @returns {Owner | undefined}
 */
export function ownerOf(env) {
  const setting = (/** @type {string} */ variable, /** @type {RegExp} */ form, /** @type {string} */ wanted) => {
    const value = env[variable]?.trim() || undefined;
    if (value === undefined || form.test(value)) return value;
    throw new ScriptError(`${variable} must be ${wanted}, received ${JSON.stringify(value)}`);
  };
  const ofWorkflow =
    env.GITHUB_SERVER_URL && env.GITHUB_REPOSITORY && `${env.GITHUB_SERVER_URL}/${env.GITHUB_REPOSITORY}`;
  const url =
    setting('RELEASE_REPOSITORY', /^https:\/\/[\w.:-]+\/[\w./~-]+$/, 'an https URL without a login') ?? ofWorkflow;
  const name = setting('RELEASE_DEVELOPER', /^\P{Cc}+$/u, 'one line') ?? (env.GITHUB_REPOSITORY_OWNER || undefined);
  const email = setting('RELEASE_EMAIL', /^[^\s@<>]+@[^\s@<>]+$/, 'an email address');
  return url ? { url: url.replace(/(?:\.git)?\/*$/, ''), name, email } : undefined;
}

/**
 * Returns package.json with the owner's facts. The wheels take theirs from it.
 * @param {string} text
 * @param {Owner} owner
 */
export function manifestWith(text, { url, name, email }) {
  const facts = {
    author: name && { name, email },
    homepage: url,
    repository: { type: 'git', url: `git+${url}.git` },
    bugs: { url: `${url}/issues` },
  };
  return `${JSON.stringify({ ...JSON.parse(text), ...facts }, null, 2)}\n`;
}

/**
 * Returns the pom with the owner's facts.
 * @param {string} text
 * @param {Owner} owner
 * @param {string} tag
 */
export function pomWith(text, { url, name, email }, tag) {
  const element = (/** @type {string} */ kind, /** @type {string | undefined} */ value) =>
    value ? `<${kind}>${value.replaceAll(/[&<>]/g, (sign) => `&#${sign.charCodeAt(0)};`)}</${kind}>` : '';
  const connections = ['connection', 'developerConnection'].map((kind) => element(kind, `scm:git:${url}.git`));
  const lines = [
    element('url', url),
    `<scm>${connections.join('')}${element('url', url)}${element('tag', tag)}</scm>`,
    `<issueManagement>${element('url', `${url}/issues`)}</issueManagement>`,
    name && `<developers><developer>${element('name', name)}${element('email', email)}</developer></developers>`,
  ];
  return text.replace(
    '  <licenses>',
    (next) => `${lines.flatMap((line) => (line ? `  ${line}\n` : [])).join('')}${next}`,
  );
}
