/** Finds the protection that psql would take from the service in PGSERVICE. */
import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { UsageError } from '@scs/client/errors';

const PROTECTION = /^(ssl|require|channel_binding|gssencmode|target_session_attrs|min_protocol_version)/;
/** The builds of Debian, of PostgreSQL's own RPMs and of Red Hat look in these. */
const SYSTEM_FOLDERS = ['/etc/postgresql-common', '/etc/sysconfig/pgsql', '/etc'];

const linesOf = (file: string): string[] => {
  try {
    return existsSync(file)
      ? readFileSync(file, 'utf8')
          .trim()
          .split(/\s*\n\s*/)
      : [];
  } catch {
    throw new UsageError(`${file} can't be read, and may protect the connection. Unset PGSERVICE to go without it.`);
  }
};

/**
 * Returns the service's security settings. The first file with the service counts, and a setting's
 * first line. Throws UsageError.
 */
export const serviceProtection = (env: NodeJS.ProcessEnv): ReadonlyMap<string, string> => {
  const { PGSERVICE: service, PGSERVICEFILE: userFile, PGSYSCONFDIR: systemFolder } = env;
  const files = [
    userFile ?? join(homedir(), '.pg_service.conf'),
    ...(systemFolder ? [systemFolder] : SYSTEM_FOLDERS).map((folder) => join(folder, 'pg_service.conf')),
  ];
  const settings = new Map<string, string>();
  for (const file of service ? files : []) {
    const lines = linesOf(file);
    const start = lines.findIndex((line) => line.startsWith(`[${service}]`));
    if (start < 0) continue;
    for (const line of lines.slice(start + 1)) {
      if (line.startsWith('[')) break;
      if (line.startsWith('ldap'))
        throw new UsageError('PGSERVICE takes its settings from LDAP. Unset it, and write them into the URL.');
      const [name = '', value = ''] = line.split(/\s*=\s*(.*)/);
      if (PROTECTION.test(name) && !settings.has(name)) settings.set(name, value);
    }
    break;
  }
  return settings;
};
