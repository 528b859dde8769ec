/** Finds the site's files by following links, and takes its navigation from the manual's index. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

const HOME = 'README.md';
const INDEX = 'docs/README.md';
const DESIGN_INDEX = 'docs/design/README.md';

const CODE_BLOCK = /```[^]*?```/;
const INLINE_CODE = /`[^`\n]*`/;
/** Captures the parts of `[label](path#anchor)`. A path has no colon, so URLs don't match. */
const LOCAL_LINK = /\[((?:[^[\]`]|`[^`]*`)*)\]\(([^)#:\s]+)(#[^)]*)?\)/;
/** Code is matched too, so that brackets in it are passed over. Such a match has no path. */
const CODE_OR_LINK = new RegExp(`${CODE_BLOCK.source}|${INLINE_CODE.source}|${LOCAL_LINK.source}`, 'g');
const LOCAL_IMAGE = /<img src="([^":]+)"/g;
const PAGE_TITLE = /^# (.+)/m;
const SHOWN_AS_IT_IS = /\.(md|png|svg)$/;

/** The texts of Markdown pages, by their paths in the repository. */
type Pages = ReadonlyMap<string, string>;

const linksIn = (page: string, text: string): string[] => {
  const files: string[] = [];
  for (const [_whole, _label, path] of text.matchAll(CODE_OR_LINK)) if (path) files.push(join(dirname(page), path));
  return files;
};

const imagesIn = (page: string, text: string): string[] =>
  [...text.matchAll(LOCAL_IMAGE)].map(([_whole, path]) => join(dirname(page), path!));

/**
 * Appends .txt to a source file's name, so that a browser shows the file and does not download it.
 */
const nameOnSite = (file: string): string => (SHOWN_AS_IT_IS.test(file) ? file : `${file}.txt`);

/** Builds mdBook's SUMMARY.md, which lists each page only where it is first added. */
class Summary {
  readonly #lines = [`[About SCS](${HOME})`, `[The manual](${INDEX})`];
  readonly #listed = new Set([HOME, INDEX]);
  readonly #pages: Pages;

  constructor(pages: Pages) {
    this.#pages = pages;
  }

  addPart(heading: string, files: readonly string[]): void {
    this.#lines.push(`\n# ${heading}`);
    for (const file of files) this.#addPage(file, '');
  }

  /** The navigation shows these pages only after a click on the heading. */
  addFolded(heading: string, files: readonly string[]): void {
    this.#lines.push(`- [${heading}]()`);
    for (const file of files) this.#addPage(file, '  ');
  }

  text(): string {
    return `${this.#lines.join('\n')}\n`;
  }

  /** Skips a file that is no page. The design documents follow their own index. */
  #addPage(file: string, indent: string): void {
    const text = this.#pages.get(file);
    if (text === undefined || this.#listed.has(file)) return;
    this.#listed.add(file);
    const title = PAGE_TITLE.exec(text)?.[1] ?? file;
    this.#lines.push(`${indent}- [${title}](${file})`);
    if (file !== DESIGN_INDEX) return;
    for (const linked of linksIn(file, text)) if (linked.startsWith('docs/design/')) this.#addPage(linked, indent);
  }
}

const headingOf = (section: string): string => section.split('\n')[0]!;

/** Lists the index's sections with their pages, and then all other pages. Subsections are folded. */
const summaryOf = (pages: Pages): string => {
  const summary = new Summary(pages);
  const [_introduction, ...sections] = pages.get(INDEX)!.split(/^## /m);
  for (const section of sections) {
    const [start = '', ...subsections] = section.split(/^### /m);
    summary.addPart(headingOf(start), linksIn(INDEX, start));
    for (const subsection of subsections) summary.addFolded(headingOf(subsection), linksIn(INDEX, subsection));
  }
  summary.addFolded('Other pages', [...pages.keys()].toSorted());
  return summary.text();
};

/** A link to a folder leads to its README. Returns undefined if the folder has none. */
const resolveLink = (repository: string, page: string, path: string): string | undefined => {
  const target = join(dirname(page), path);
  if (!existsSync(join(repository, target))) throw new Error(`${page} links to ${path}, which does not exist.`);
  if (!statSync(join(repository, target)).isDirectory()) return target;
  const readme = join(target, 'README.md');
  return existsSync(join(repository, readme)) ? readme : undefined;
};

/** Points a page's links to the files' names on the site, and lists those files. */
const rewriteLinks = (repository: string, page: string, original: string): { text: string; linkedFiles: string[] } => {
  const linkedFiles: string[] = [];
  const text = original.replaceAll(CODE_OR_LINK, (whole, label: string, path?: string, anchor: string = '') => {
    if (path === undefined) return whole;
    const file = resolveLink(repository, page, path);
    if (file === undefined) return label;
    linkedFiles.push(file);
    const pathOnSite = relative(dirname(page), nameOnSite(file));
    return `[${label}](${pathOnSite}${anchor})`;
  });
  return { text, linkedFiles };
};

/** Names a heading's anchor as GitHub and mdBook do. */
export const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replaceAll(/[^\w -]/g, '')
    .replaceAll(' ', '-');

/** Gives mdBook's sources by their paths. Throws if a link leads to no file. */
export const siteSources = (repository: string): Map<string, string | Buffer> => {
  const sources = new Map<string, string | Buffer>();
  const pages = new Map<string, string>();
  const reached = new Set([HOME, INDEX]);
  // The set grows while it is walked, as each page's links are found.
  for (const file of reached) {
    const content = readFileSync(join(repository, file));
    if (!file.endsWith('.md')) {
      sources.set(nameOnSite(file), content);
      continue;
    }
    const { text, linkedFiles } = rewriteLinks(repository, file, content.toString());
    pages.set(file, text);
    sources.set(file, text);
    for (const found of [...linkedFiles, ...imagesIn(file, text)]) reached.add(found);
  }
  sources.set('SUMMARY.md', summaryOf(pages));
  return sources;
};
