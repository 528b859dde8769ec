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

const serviceFiles = ({ PGSERVICEFILE: userFile, PGSYSCONFDIR: systemFolder }: NodeJS.ProcessEnv): string[] => {
  const folders = systemFolder ? [systemFolder] : SYSTEM_FOLDERS;
  return [userFile ?? join(homedir(), '.pg_service.conf'), ...folders.map((folder) => join(folder, 'pg_service.conf'))];
};

/** The lines of the section `[service]`, in the first file that has it. */
const sectionOf = (service: string, files: readonly string[]): string[] => {
  for (const file of files) {
    const lines = linesOf(file);
    const start = lines.findIndex((line) => line.startsWith(`[${service}]`));
    if (start < 0) continue;
    const rest = lines.slice(start + 1);
    const end = rest.findIndex((line) => line.startsWith('['));
    return end < 0 ? rest : rest.slice(0, end);
  }
  return [];
};

/** Returns the service's security settings. A setting's first line counts. Throws UsageError. */
export const serviceProtection = (env: NodeJS.ProcessEnv): ReadonlyMap<string, string> => {
  const service = env['PGSERVICE'];
  const settings = new Map<string, string>();
  if (!service) return settings;
  for (const line of sectionOf(service, serviceFiles(env))) {
    if (line.startsWith('ldap'))
      throw new UsageError('PGSERVICE takes its settings from LDAP. Unset it, and write them into the URL.');
    // This splits only at the first equals sign.
    const [name = '', value = ''] = line.split(/\s*=\s*(.*)/);
    if (PROTECTION.test(name) && !settings.has(name)) settings.set(name, value);
  }
  return settings;
};
