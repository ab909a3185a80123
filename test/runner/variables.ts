/** The environment variables that tests inherit. Any other could change what a command prints or connects to. */

const KNOWN = {
  posix: 'PATH HOME USER LOGNAME SHELL PWD TMPDIR XDG_CACHE_HOME (DY)?LD_LIBRARY_PATH NIX_LD.*',
  windows:
    'SYSTEM(ROOT|DRIVE) WINDIR COMSPEC PATHEXT PSMODULEPATH PROGRAM.+ TE?MP USER(NAME|DOMAIN|PROFILE) HOME(DRIVE|PATH) (LOCAL)?APPDATA',
  // The product must work with each of them, so CI sets unusual ones.
  locale: 'TZ LANG LC_.+ LOCPATH',
  runner: 'CI TEST SOAK_JOB_ID VITEST.* NODE_(ENV|OPTIONS|V8_COVERAGE) VSCODE_INSPECTOR_OPTIONS',
  toolchains:
    '(JAVA|GRADLE_USER|VOLTA)_HOME (MAVEN|CARGO|RUSTUP)_.+ GO(ROOT|PATH|CACHE|MODCACHE|FLAGS|GC|TOOLCHAIN) (PYENV|ASDF|MISE)_.+ PYTHONDONTWRITEBYTECODE',
  packageDownloads:
    '(HTTPS?|NO)_PROXY NODE_EXTRA_CA_CERTS REGISTRY_CA_CERTS SSL_CERT_(FILE|DIR) (CURL|REQUESTS)_CA_BUNDLE GIT_SSL_CAINFO ' +
    'NPM_CONFIG_(REGISTRY|CACHE|CAFILE|USERCONFIG|UPDATE_NOTIFIER) (PIP|COREPACK)_.+ GO(PROXY|SUMDB|NOSUMDB)',
  testSettings:
    'OTTLA_[A-Z]+_(BUILD|SEEDS?|ROUNDS|RUNS|FRAMES|FILES|SECONDS|TRACE) OTTLA_(CONFORMANCE|FULL|INTEROP|KAFKA|ORDERS|PYTHON|RECORD) ' +
    'KAFKA_(JAVA|REFERENCE_HOME)',
};

/** Windows ignores the case of names, and the proxy variables have both spellings. */
const PATTERN = new RegExp(`^(?:${Object.values(KNOWN).join(' ').replaceAll(' ', '|')})$`, 'i');

export function isKnownVariable(name: string): boolean {
  return PATTERN.test(name);
}
