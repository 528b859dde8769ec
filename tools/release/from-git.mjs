/** Builds the plugin when npm installs this repository from a git URL. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs';
import { basename, join } from 'node:path';

const { env } = process;
const clone = process.cwd();
// A developer's checkout needs nothing. In its own clone npm runs this twice, and packs after the second time.
if (!basename(clone).startsWith('git-clone') || env['_PACOTE_NO_PREPARE_']) process.exit(0);

// During a global install npm links the package's place to its clone, unpacks through that link, and then removes the clone.
const place = join(env.npm_config_global_prefix ?? '', 'lib/node_modules', env.npm_package_name);
if (existsSync(place) && realpathSync(place) === clone) {
  unlinkSync(place);
  mkdirSync(place);
}

execFileSync(process.execPath, ['tools/release/light-build.mjs', 'cli/build/kubectl-symphony.mjs'], {
  stdio: 'inherit',
});
