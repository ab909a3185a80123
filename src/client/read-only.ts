/** A client with this setting sends no request that changes something. The value is the name of the read-only profile. */
export const READ_ONLY_SETTING = 'ottla.read.only';
