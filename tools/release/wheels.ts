/**
 * Builds the Python package for each platform, with the plugin and DuckDB in it
 * (docs/design/clients.md, "One session for every tool").
 */
import { cpSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { legalFiles, lockedPin, npmComponent, pinnedComponent } from '../images/components.ts';
import { python3 } from '../scripts/host/interpreter.ts';
import { step } from '../scripts/host/progress.ts';
import { installPythonTools } from '../scripts/host/python.ts';
import { run } from '../scripts/host/run.ts';
import { repository, sha256Of, version, type Artefact } from './artefact.ts';
import { fetchedAsLocked } from './executables.ts';
import { PLUGIN, pluginWithPackages } from './plugin.ts';

/** Python's name of each platform, and DuckDB's. */
const PLATFORMS = {
  manylinux_2_28_x86_64: 'linux-x64',
  manylinux_2_28_aarch64: 'linux-arm64',
  macosx_14_0_x86_64: 'darwin-x64',
  macosx_14_0_arm64: 'darwin-arm64',
} as const;
type Platform = keyof typeof PLATFORMS;

export const releaseWheels = async (
  out: string,
  platforms = Object.keys(PLATFORMS) as Platform[],
): Promise<Artefact[]> => {
  const { code, packages } = await pluginWithPackages();
  const tools = await installPythonTools();
  const wheels: Artefact[] = [];
  for (const platform of platforms)
    await step(`wheel for ${platform}`, async () => {
      using plugin = mkdtempDisposableSync(join(tmpdir(), 'scs-wheel-'));
      writeFileSync(join(plugin.path, `${PLUGIN}.mjs`), code);
      for (const { path, bytes } of legalFiles('', packages)) writeFileSync(join(plugin.path, path), bytes);
      const duckdb = ['@duckdb/node-bindings', `@duckdb/node-bindings-${PLATFORMS[platform]}`];
      for (const name of duckdb)
        cpSync(fetchedAsLocked(name), join(plugin.path, 'node_modules', name), { recursive: true });
      const env = { ...process.env, PYTHONPATH: tools, SCS_WHEEL_PLUGIN: plugin.path, SCS_WHEEL_PLATFORM: platform };
      await run(python3(), ['-m', 'hatchling', 'build', '--target', 'wheel', '--directory', out], {
        cwd: repository,
        env,
      });
      const path = `symphony_scs-${version}-py3-none-${platform}.whl`;
      const components = [
        ...duckdb.map((name) => pinnedComponent(name, lockedPin(name))),
        ...packages.map(npmComponent),
      ];
      wheels.push({ path, sha256: await sha256Of(join(out, path)), components });
    });
  return wheels;
};
