/** Parses the `host:port` addresses in the programs' settings. */
import { networkInterfaces } from 'node:os';

/** Matches an address to connect to. One of IPv6 stands in brackets. */
export const HOST_PORT = /^([\w.-]{1,253}|\[[0-9a-fA-F:]{2,45}\]):\d{1,5}$/;
/**
 * Matches a listen address: a name, an IP address (IPv6 in brackets) or none for all interfaces.
 */
export const LISTEN = /^[\w.:[\]-]*:\d{1,5}$/;

/** A link-local address does not count, because a pod of IPv4 has one too. */
const hasIpv6 = (): boolean => {
  try {
    return Object.values(networkInterfaces()).some((addresses) =>
      addresses?.some(({ family, internal, address }) => family === 'IPv6' && !internal && !address.startsWith('fe80')),
    );
  } catch {
    return false; // Some sandboxes list no interfaces.
  }
};

/** No host and 0.0.0.0 both mean all interfaces. With IPv6 that is `::`, which takes IPv4 too. */
export const parseHostPort = (text: string, isIpv6 = hasIpv6): { readonly host: string; readonly port: number } => {
  const colon = text.lastIndexOf(':');
  const host = text.slice(0, colon).replace(/^\[(.*)\]$/, '$1') || '0.0.0.0';
  return { host: host === '0.0.0.0' && isIpv6() ? '::' : host, port: Number(text.slice(colon + 1)) };
};

/** The same as text, for gRPC. */
export const bindAddress = (text: string): string => {
  const { host, port } = parseHostPort(text);
  return host === '::' ? `[::]:${port}` : text;
};
