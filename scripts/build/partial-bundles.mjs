// @ts-check

/**
 * A start reads its whole bundle, so the daily client commands have smaller ones. Each also needs the commands to which its own
 * pass a command line. One for the broker would save 5 % of its start, but take the package past its size limit.
 */
export const PARTIAL_BUNDLES = {
  admin: ['ottla-topics', 'ottla-groups', 'kafka-topics', 'kafka-groups', 'kafka-consumer-groups'],
  records: ['ottla-produce', 'ottla-consume', 'ottla-tail', 'kafka-console-producer', 'kafka-console-consumer'],
};
