/**
 * An image registry on each node's loopback, and skopeo to fill it. Both are Debian's, unpacked
 * into the cache where the machine lacks them.
 */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { toolsFolder } from '../../../tools/scripts/host/paths.ts';
import { findIn, pathFolders } from '../../../tools/scripts/host/programs.ts';
import type { Site } from '../../../tools/cluster/sites/site.ts';
import { unpackDebian } from '../../../tools/cluster/tools/unpack.ts';

const ADDRESS = '127.0.0.1:5000';

/** Returns the environment of a user at `home` whose skopeo knows the registry. */
export const registryUser = async (home: string): Promise<NodeJS.ProcessEnv> => {
  const root = join(toolsFolder(), 'registry');
  const missing = ['docker-registry', 'skopeo'].filter((name) => findIn(pathFolders(), name) === undefined);
  if (missing.length > 0 && !existsSync(root)) await unpackDebian(missing, root);
  const environment = {
    HOME: home,
    PATH: `${process.env['PATH']}:${root}/usr/bin`,
    LD_LIBRARY_PATH: `${root}/usr/lib/x86_64-linux-gnu:${root}/lib/x86_64-linux-gnu`,
    REGISTRY: `${ADDRESS}/scs`,
  };
  const settings = join(home, '.config/containers');
  mkdirSync(settings, { recursive: true });
  writeFileSync(join(settings, 'policy.json'), JSON.stringify({ default: [{ type: 'insecureAcceptAnything' }] }));
  writeFileSync(join(settings, 'registries.conf'), `[[registry]]\nlocation = "${ADDRESS}"\ninsecure = true\n`);
  return environment;
};

/** It ends with the site. */
export const startRegistry = async (site: Site, home: string): Promise<void> => {
  const environment = await registryUser(home);
  const file = join(home, 'server.yaml');
  const storage = { filesystem: { rootdirectory: join(home, 'registry') } };
  writeFileSync(file, stringify({ version: 0.1, http: { addr: ADDRESS }, storage }));
  for (const node of site.nodes) {
    node.start(['docker-registry', 'serve', file], 'ignore', environment);
    await node.run(
      'curl',
      '--silent',
      '--noproxy',
      '*',
      '--retry',
      '8',
      '--retry-connrefused',
      `http://${ADDRESS}/v2/`,
    );
  }
};
