/** Finds the site's files by following links, and takes its navigation from the manual's index. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

const HOME = 'README.md';
const INDEX = 'docs/README.md';
const DESIGN_INDEX = 'docs/design/README.md';
/** Code is matched too, so that brackets in it are passed over. */
const CODE_OR_LINK = /```[^]*?```|`[^`\n]*`|\[((?:[^[\]`]|`[^`]*`)*)\]\(([^)#:\s]+)(#[^)]*)?\)/g;
const SHOWN_AS_IT_IS = /\.(md|png|svg)$/;

const linksIn = (page: string, text: string): string[] =>
  [...text.matchAll(CODE_OR_LINK)].flatMap(([, , path]) => (path ? join(dirname(page), path) : []));

/**
 * Appends .txt to a source file's name, so that a browser shows the file and does not download it.
 */
const nameOnSite = (file: string): string => (SHOWN_AS_IT_IS.test(file) ? file : `${file}.txt`);

/** Writes mdBook's SUMMARY.md: the index's sections with their pages, and then all other pages. */
const summaryOf = (pages: ReadonlyMap<string, string>): string => {
  const unlisted = new Set(pages.keys()).difference(new Set([HOME, INDEX]));
  const entry = (page: string, indent = ''): string[] => {
    if (!unlisted.has(page)) return [];
    unlisted.delete(page);
    const text = pages.get(page)!;
    const below = page === DESIGN_INDEX ? linksIn(page, text).filter((one) => one.startsWith('docs/design/')) : [];
    return [`${indent}- [${/^# (.+)/m.exec(text)?.[1] ?? page}](${page})`, ...below.flatMap((one) => entry(one, '  '))];
  };
  const [, ...sections] = pages.get(INDEX)!.split(/^## /m);
  const parts = sections.flatMap((section) => [
    `\n# ${section.split('\n')[0]}`,
    ...linksIn(INDEX, section).flatMap((page) => entry(page)),
  ]);
  const others = [...unlisted].toSorted().flatMap((page) => entry(page));
  return [`[About SCS](${HOME})`, `[The manual](${INDEX})`, ...parts, '\n# Other pages', ...others, ''].join('\n');
};

/** Gives mdBook's sources by their paths. Throws if a link leads to no file. */
export const siteSources = (repository: string): Map<string, string | Buffer> => {
  const sources = new Map<string, string | Buffer>();
  const pages = new Map<string, string>();
  const reached = new Set([HOME, INDEX]);
  const relinked = (page: string, text: string): string =>
    text.replaceAll(CODE_OR_LINK, (whole, label: string, path?: string, anchor: string = '') => {
      if (path === undefined) return whole;
      const named = join(dirname(page), path);
      if (!existsSync(join(repository, named))) throw new Error(`${page} links to ${path}, which does not exist.`);
      const file = statSync(join(repository, named)).isDirectory() ? join(named, HOME) : named;
      if (!existsSync(join(repository, file))) return label;
      reached.add(file);
      return `[${label}](${relative(dirname(page), nameOnSite(file))}${anchor})`;
    });
  // The set grows while it is walked, as each page's links are found.
  for (const file of reached) {
    const content = readFileSync(join(repository, file));
    if (file.endsWith('.md')) pages.set(file, relinked(file, content.toString()));
    for (const [, picture] of pages.get(file)?.matchAll(/<img src="([^":]+)"/g) ?? [])
      reached.add(join(dirname(file), picture!));
    sources.set(nameOnSite(file), pages.get(file) ?? content);
  }
  return sources.set('SUMMARY.md', summaryOf(pages));
};
