/**
 * The name of a member: its client id, with a part of its member id when others have the same client id. The server and the web UI share it.
 * @param sanitize makes an id safe to print, because clients choose their ids
 */
export function memberName(
  { memberId, clientId }: { readonly memberId: string; readonly clientId: string | null },
  others: readonly { readonly memberId: string; readonly clientId: string | null }[],
  sanitize = (id: string): string => id,
): string {
  if (clientId === null || clientId === '') return sanitize(memberId);
  const isUnique = others.every((other) => other.clientId !== clientId || other.memberId === memberId);
  return isUnique ? sanitize(clientId) : `${sanitize(clientId)} ${sanitize(memberId.slice(-4))}`;
}
