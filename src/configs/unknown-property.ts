/** A node warns of a property that Kafka does not have. The launcher finds the warning in the node's log, so both use this file. */

const LEAD = 'the property ';
export const UNKNOWN_PROPERTY_ENDING = ' is not known to Kafka 4.4 and has no effect';

export function unknownPropertyWarning(name: string, origin: string | undefined): string {
  return LEAD + name + UNKNOWN_PROPERTY_ENDING + (origin === undefined ? '' : ` (from ${origin})`);
}

/** The name and its origin in a text of {@link unknownPropertyWarning}. */
export function unknownPropertyIn(warning: string): string {
  return warning.slice(LEAD.length).replace(UNKNOWN_PROPERTY_ENDING, '');
}
