/** True with OTTLA_WHOLE=1: searches are long, and every variant runs. The short run has one variant of each kind. */
export const IS_WHOLE = process.env['OTTLA_WHOLE'] === '1';
