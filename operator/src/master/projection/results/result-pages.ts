/** Reads and writes the further ConfigMaps that hold the large files of a wide task's proof. */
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
export const readPage = (cluster: Cluster, { uid, namespace }: TaskRecord, page: Page) =>
  cluster.get<ResultConfigMap>({ kind: ConfigMap, namespace, name: pageName(uid, page) });

const listedPages = (result: ResultConfigMap | undefined): readonly Page[] => {
  const index = result?.data?.[PAGE_INDEX];
  // The files of a damaged index count as missing, and are written again.
  return index === undefined ? [] : (unlessMalformed(() => pagesIn(utf8(index))) ?? []);
};
export const readPages = (
  cluster: Cluster,
  record: TaskRecord,
  result: ResultConfigMap | undefined,
): Promise<readonly FoundPage[]> =>
  Promise.all(
    listedPages(record.wide && result).map(async (page) => ({ ...page, found: await readPage(cluster, record, page) })),
  );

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
/** Moves the large files of a wide task into pages. */
export const inPages = (
  { wide }: TaskRecord,
  files: ResultFiles,
): { readonly files: ResultFiles; readonly pages: readonly WantedPage[] } => {
  const large = pagedFiles.filter((file) => wide && (files.data?.[file]?.length ?? 0) > MAX_UNPAGED_BYTES);
  if (large.length === 0) return { files, pages: [] };
  const pages = large.flatMap((file) =>
    cutIntoPages(utf8(files.data![file]!)).map((bytes, number) => {
      const binaryData = { [pageKey({ file, number })]: Buffer.from(bytes).toString('base64') };
      return { file, number, files: { binaryData } };
    }),
  );
  const small = Object.entries(files.data ?? {}).filter(([name]) => !large.some((file) => file === name));
  const counts = Object.fromEntries(pages.map(({ file, number }) => [file, number + 1]));
  const data = { ...Object.fromEntries(small), [PAGE_INDEX]: fromUtf8(encodeCanonical(counts)) };
  return { files: { ...files, data }, pages };
};
