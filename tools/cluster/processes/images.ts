/** The process node's images. Each is a folder with the image's files, apart from Node itself. */
import { constants, existsSync, readFileSync, realpathSync } from 'node:fs';
import { copyFile, mkdir, mkdtemp, rename, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { UnpackedImage } from '../../images/oci/build-image.ts';
import type { ImageConfig } from '../../images/oci/oci.ts';
import type { TarEntry } from '../../images/oci/tar.ts';

const CONFIG_FILE = 'image.json';

export interface LoadedImage {
  readonly root: string;
  readonly config: ImageConfig;
}

const imagesFolder = (folder: string): string => join(folder, 'images');
/** A reference is a link, so a running container keeps its files if the image is loaded again. */
const linkOf = (folder: string, ref: string): string => join(imagesFolder(folder), encodeURIComponent(ref));

const writeEntry = async (root: string, entry: TarEntry): Promise<void> => {
  const target = join(root, entry.path);
  await mkdir('folder' in entry ? target : dirname(target), { recursive: true });
  if ('file' in entry) await copyFile(entry.file, target, constants.COPYFILE_FICLONE);
  else if ('bytes' in entry) await writeFile(target, entry.bytes, { mode: entry.mode });
  else if ('link' in entry) await symlink(entry.link, target);
};

export const writeImage = async (folder: string, { ref, config, layers }: UnpackedImage): Promise<void> => {
  await mkdir(imagesFolder(folder), { recursive: true });
  const root = await mkdtemp(join(imagesFolder(folder), 'files-'));
  for (const layer of layers) await Promise.all(layer.map((entry) => writeEntry(root, entry)));
  await writeFile(join(root, CONFIG_FILE), JSON.stringify(config));
  await symlink(root, `${root}.link`);
  await rename(`${root}.link`, linkOf(folder, ref));
};

export const findImage = (folder: string, ref: string): LoadedImage | undefined => {
  if (!existsSync(linkOf(folder, ref))) return undefined;
  const root = realpathSync(linkOf(folder, ref));
  return { root, config: JSON.parse(readFileSync(join(root, CONFIG_FILE), 'utf8')) as ImageConfig };
};
