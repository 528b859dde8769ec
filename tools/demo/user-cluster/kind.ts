/** A cluster of kind needs no registry, because kind loads images onto its nodes. */
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { writeArchive } from '../../cluster/load.ts';
import type { UnpackedImage } from '../../images/oci/build-image.ts';
import { run } from '../../scripts/host/run.ts';

const KIND_PREFIX = 'kind-';

export const loadIntoKind = async (context: string, images: readonly UnpackedImage[]): Promise<void> => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-images-'));
  const archive = join(folder.path, 'images.tar');
  await writeArchive(images, archive);
  const name = context.slice(KIND_PREFIX.length);
  await run('kind', ['load', 'image-archive', archive, '--name', name], { timeoutMs: 600_000 });
};
