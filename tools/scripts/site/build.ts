/** `make docs` builds the manual as a site. Its tools go into the tool cache. */
import {
  appendFileSync,
  cpSync,
  globSync,
  mkdirSync,
  mkdtempDisposableSync,
  readFileSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { installPackages } from '../host/conda.ts';
import { withLock } from '../host/lock.ts';
import { fetchPackage } from '../host/npm-package.mjs';
import { toolsFolder } from '../host/paths.ts';
import { findIn, pathFolders } from '../host/programs.ts';
import { step } from '../host/progress.ts';
import { tryRun } from '../host/run.ts';
import { siteSources } from './pages.ts';

const repository = resolve(import.meta.dirname, '../../..');
const MERMAID = {
  version: '12.4.0',
  integrity: 'sha512-cII7fR5OzFkskAY3AYYOR7q0Hk3ZFEZS4Gu3h5tSxgHnOpoyhpzYScPUifyOx2voCuIGpjkQKPJ2NxjTiozXKQ==',
};

/**
 * mdBook only warns of a text such as <name>, which a browser would hide as a tag. It also warns of
 * a search index over 10 MB, which is no fault: a browser loads that only for a search.
 */
const PROBLEM = /WARN(?! search index is very large)/;

const findMdBook = async (): Promise<string> => {
  if (process.platform === 'linux' && process.arch === 'x64') {
    const install = () => installPackages('mdBook', join(import.meta.dirname, 'mdbook.lock'));
    return join(await withLock(join(toolsFolder(), 'mdbook.lock'), install), 'bin/mdbook');
  }
  const installed = findIn(pathFolders(), 'mdbook');
  if (installed) return installed;
  throw new Error('There is no mdbook on the PATH. Install mdBook 0.5, as with `brew install mdbook`.');
};

/** As a script of its own, the ranking could load after a search that the page's URL starts. */
const addRanking = (site: string): void => {
  const [library] = globSync('elasticlunr*.js', { cwd: site });
  if (library === undefined) throw new Error(`mdBook wrote no elasticlunr*.js to ${site}. Use mdBook 0.5.`);
  appendFileSync(join(site, library), `\n${readFileSync(join(import.meta.dirname, 'ranking.js'), 'utf8')}`);
};

/** Replaces the content of `folder`. */
export const buildSite = async (folder: string): Promise<void> => {
  const mdBook = await findMdBook();
  await step("the manual's site", async () => {
    using book = mkdtempDisposableSync(join(tmpdir(), 'scs-site-'));
    for (const name of ['book.toml', 'site.css', 'diagrams.js'])
      cpSync(join(import.meta.dirname, name), join(book.path, name));
    for (const [name, content] of siteSources(repository)) {
      mkdirSync(join(book.path, 'src', dirname(name)), { recursive: true });
      writeFileSync(join(book.path, 'src', name), content);
    }
    const mermaid = fetchPackage('@mermaid-js/tiny', MERMAID, toolsFolder());
    cpSync(join(mermaid, 'dist/mermaid.tiny.js'), join(book.path, 'src/mermaid.js'));
    cpSync(join(mermaid, 'LICENSE'), join(book.path, 'src/mermaid-licence.txt'));
    cpSync(join(repository, 'packages/console/page/icon.svg'), join(book.path, 'theme/favicon.svg'));
    const { code, stderr } = await tryRun(mdBook, ['build', '--dest-dir', folder, book.path]);
    if (code !== 0 || PROBLEM.test(stderr)) throw new Error(`mdBook found problems:\n${stderr}`);
    addRanking(folder);
  });
};

if (import.meta.main) {
  await buildSite(join(repository, 'build/site'));
  console.log('Open build/site/index.html in a browser, or copy build/site to any web server.');
}
