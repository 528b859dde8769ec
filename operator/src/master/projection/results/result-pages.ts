/**
 * The proof of a wide task, which has many Vaults, may not fit into one ConfigMap. Its large files
 * are compressed and cut into pages, each in a ConfigMap of its own. The result's ConfigMap then
 * holds an index with the number of pages of each file, such as `{"evidence.json":3}`.
 */
import { cutIntoPages, joinPages, PAGE_INDEX, pagedFiles, pageKey, pageName, pagesIn, type Page } from '@scs/proto';
import { encodeCanonical, fromUtf8, unlessMalformed, utf8 } from '@scs/protocol/core';
import type { TaskRecord } from '@scs/protocol/task';
import type { Cluster } from '../../../kube/client.ts';
import { ConfigMap } from '../../../kube/kinds.ts';
import type { ResultConfigMap, ResultFiles } from './result-files.ts';

/** A smaller file stays in the result's own ConfigMap. */
const MAX_UNPAGED_BYTES = 32 * 1024;

export interface FoundPage extends Page {
  readonly found: ResultConfigMap | undefined;
}
export const readPage = (
  cluster: Cluster,
  { uid, namespace }: TaskRecord,
  page: Page,
): Promise<ResultConfigMap | undefined> =>
  cluster.get<ResultConfigMap>({ kind: ConfigMap, namespace, name: pageName(uid, page) });

const listedPages = (result: ResultConfigMap | undefined): readonly Page[] => {
  const index = result?.data?.[PAGE_INDEX];
  if (index === undefined) return [];
  // The files of a damaged index count as missing, and are written again.
  return unlessMalformed(() => pagesIn(utf8(index))) ?? [];
};

export const readPages = (
  cluster: Cluster,
  record: TaskRecord,
  result: ResultConfigMap | undefined,
): Promise<readonly FoundPage[]> => {
  const pages = record.wide ? listedPages(result) : [];
  return Promise.all(pages.map(async (page) => ({ ...page, found: await readPage(cluster, record, page) })));
};

const textOf = (pages: readonly FoundPage[]): string => {
  const packed = pages.map((page) => Buffer.from(page.found?.binaryData?.[pageKey(page)] ?? '', 'base64'));
  // A damaged file differs from the wanted one, and is written again.
  return unlessMalformed(() => fromUtf8(joinPages(packed))) ?? '';
};
/** Returns the result's ConfigMap as if it held its paged files itself. */
export const withPagedFiles = (result: ResultConfigMap, pages: readonly FoundPage[]): ResultConfigMap => {
  if (pages.length === 0) return result;
  const { [PAGE_INDEX]: _, ...data } = result.data ?? {};
  for (const [file, filePages] of Map.groupBy(pages, (page) => page.file)) data[file] = textOf(filePages);
  return { ...result, data };
};

export interface WantedPage extends Page {
  readonly files: ResultFiles;
}

const pagesOfFile = (file: Page['file'], text: string): WantedPage[] =>
  cutIntoPages(utf8(text)).map((bytes, number) => {
    const binaryData = { [pageKey({ file, number })]: Buffer.from(bytes).toString('base64') };
    return { file, number, files: { binaryData } };
  });

const indexText = (pages: readonly Page[]): string => {
  const counts: Record<string, number> = {};
  for (const { file } of pages) counts[file] = (counts[file] ?? 0) + 1;
  return fromUtf8(encodeCanonical(counts));
};

/** Moves the large files of a wide task into pages. */
export const inPages = (
  { wide }: TaskRecord,
  files: ResultFiles,
): { readonly files: ResultFiles; readonly pages: readonly WantedPage[] } => {
  if (!wide) return { files, pages: [] };
  const texts = files.data ?? {};
  const largeFiles = pagedFiles.filter((file) => (texts[file]?.length ?? 0) > MAX_UNPAGED_BYTES);
  if (largeFiles.length === 0) return { files, pages: [] };
  const pages = largeFiles.flatMap((file) => pagesOfFile(file, texts[file]!));
  const data: Record<string, string> = { ...texts, [PAGE_INDEX]: indexText(pages) };
  for (const file of largeFiles) delete data[file];
  return { files: { ...files, data }, pages };
};
