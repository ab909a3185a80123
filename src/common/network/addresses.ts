/**
 * Connections to a host name that has several addresses, as `localhost` has on most machines.
 *
 * The Kafka client tries IPv4 first, as Java does, then gives each IPv6 address one second. TLS starts only on a connected socket,
 * because Node otherwise crashes at the second address.
 */

/** Makes Node try each address. That is its default, but a flag or the application around the library can change the default. */
export const TRY_ALL_ADDRESSES = { autoSelectFamily: true } as const;

/**
 * When all addresses fail, Node reports an AggregateError with no message and with the code of the first attempt, which may only say
 * that this machine has no IPv6. Returns the error of the attempt that tells most about the host. Other errors stay as they are.
 */
export function connectError<Thrown>(thrown: Thrown): Thrown | NodeJS.ErrnoException {
  // Under jest, Node's errors are not instances of the global classes.
  const { errors } = Object(thrown) as { errors?: NodeJS.ErrnoException[] };
  if (!Array.isArray(errors)) return thrown;
  const withCode = (expectedCode: string) => errors.findLast(({ code }) => code === expectedCode);
  return withCode('ECONNREFUSED') ?? withCode('ETIMEDOUT') ?? errors.at(-1) ?? thrown;
}
