/** The URL scheme for HTTP on a listener. */
export function schemeOf(listener: { readonly securityProtocol: string } | undefined): 'http' | 'https' {
  return listener?.securityProtocol.endsWith('SSL') === true ? 'https' : 'http';
}
