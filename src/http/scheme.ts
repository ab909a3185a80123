/** The scheme of the addresses on a listener. */
export function schemeOf(listener: { readonly securityProtocol: string } | undefined): 'http' | 'https' {
  return listener?.securityProtocol.endsWith('SSL') === true ? 'https' : 'http';
}
