/** True in `.ci/run full`, which sets OTTLA_FULL=1: a test file runs all of its combinations, instead of one of each kind. */
export const IS_FULL_RUN = process.env['OTTLA_FULL'] === '1';
