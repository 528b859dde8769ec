/** The plugin with its console, and the library, as an npm package. DuckDB is optional. */
import { libraryFiles, libraryManifest } from '../../cli/bundler/build-library.ts';
import { bundlePlugin, shebangFor } from '../../cli/build.ts';
import cli from '../../cli/package.json' with { type: 'json' };
import { pageInputs } from '../../packages/console/page-files.ts';
import { bundledPackages, legalFiles, npmComponent } from '../images/components.ts';
import { textEntry } from '../images/oci/tar.ts';
import { json, version, writeArtefact, type Artefact } from './artefact.ts';

export const PLUGIN = 'kubectl-symphony';
export const SUMMARY = 'Use private data of others without seeing it';

export const pluginWithPackages = async (): Promise<{ code: string; packages: string[] }> => {
  const { code, metafile } = await bundlePlugin();
  return {
    code,
    packages: [...bundledPackages(metafile), ...bundledPackages(await pageInputs(), 'packages/console/page')],
  };
};

export const releasePackage = async (out: string): Promise<Artefact> => {
  const [{ code, packages }, library] = await Promise.all([pluginWithPackages(), libraryFiles()]);
  const file = `${PLUGIN}.mjs`;
  const optionalDependencies = { '@duckdb/node-bindings': cli.devDependencies['@duckdb/node-api'] };
  const manifest = { ...libraryManifest, version, description: SUMMARY, bin: { [PLUGIN]: file }, optionalDependencies };
  const entries = [
    textEntry('package/package.json', json(manifest)),
    textEntry(`package/${file}`, `${shebangFor(undefined)}\n${code}`, 0o755),
    ...Object.entries(library).map(([name, text]) => textEntry(`package/${name}`, text)),
    ...legalFiles('package/', packages),
  ];
  return writeArtefact(out, `${PLUGIN}-${version}.tgz`, entries, packages.map(npmComponent));
};
