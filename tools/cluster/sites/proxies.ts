/** The command lines of Debian's Squid and HAProxy, which are unpacked into the tool cache. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findIn, pathFolders } from '../../scripts/host/programs.ts';
import { ensureUnpacked, librariesIn } from '../tools/unpack.ts';

/** This password has characters that a URL must encode. */
const PASSWORD = 'p@ss:w/rd#1';
/** `openssl passwd -apr1 -salt scs` gives this for the password. */
const PASSWORD_HASH = '$apr1$scs$TONi.QgCw5w19ESl6Weeh1';

export const proxyUrl = (address: string, password = PASSWORD): string =>
  `http://hospital:${encodeURIComponent(password)}@${address}`;

/** The masters' three names, and the API server's. */
export const namesUnder = (domain: string): string[] =>
  ['master-0', 'master-1', 'master-2', 'api'].map((name) => `${name}.${domain}`);

export const haproxyCommand = async (configuration: string): Promise<string[]> => {
  const installed = findIn(pathFolders(), 'haproxy');
  if (installed !== undefined) return [installed, '-db', '-f', configuration];
  const root = await ensureUnpacked('haproxy');
  return ['env', `LD_LIBRARY_PATH=${librariesIn(root)}`, join(root, 'usr/sbin/haproxy'), '-db', '-f', configuration];
};

export interface SquidOptions {
  /** The folder for the configuration and the logs. */
  readonly folder: string;
  readonly listen: string;
  /** Squid opens tunnels only to the group's names and this port. It alone knows their address. */
  readonly allowed: { readonly domain: string; readonly host: string; readonly port: number };
}

export const squidCommand = async ({ folder, listen, allowed }: SquidOptions): Promise<string[]> => {
  const root = await ensureUnpacked('squid');
  const names = namesUnder(allowed.domain).join(' ');
  const files = {
    hosts: `${allowed.host} ${names}\n`,
    passwords: `hospital:${PASSWORD_HASH}\n`,
    'squid.conf': `
http_port ${listen}
auth_param basic program ${root}/usr/lib/squid/basic_ncsa_auth ${folder}/passwords
acl members proxy_auth REQUIRED
acl group dstdomain -n ${names}
acl group_port port ${allowed.port}
http_access deny !members
http_access allow CONNECT group group_port
http_access deny all
hosts_file ${folder}/hosts
dns_nameservers 127.0.0.1
visible_hostname proxy.example
access_log stdio:${folder}/access.log
cache_log ${folder}/cache.log
cache deny all
max_filedescriptors 1024
shutdown_lifetime 0 seconds
pid_filename none
pinger_enable off
netdb_filename none
mime_table /dev/null
icon_directory ${root}/usr/share/squid/icons
error_directory ${root}/usr/share/squid-langpack/en
unlinkd_program ${root}/usr/lib/squid/unlinkd
logfile_daemon ${root}/usr/lib/squid/log_file_daemon
`,
  };
  mkdirSync(folder, { recursive: true });
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  // As root, Squid would change to a user who can't read the tool cache.
  const unprivileged = process.getuid?.() === 0 ? ['unshare', '--map-user=1', '--map-group=1'] : [];
  // The service's name keeps the shared memory of two Squids apart.
  const flags = ['-N', '-n', `scs${listen.replaceAll(/\D/g, '')}`, '-f', join(folder, 'squid.conf')];
  return [...unprivileged, 'env', `LD_LIBRARY_PATH=${librariesIn(root)}`, join(root, 'usr/sbin/squid'), ...flags];
};
