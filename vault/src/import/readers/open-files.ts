/** Opens the place where a source's files lie. */
import { bucketPlaceOf } from '@scs/protocol/resources';
import { ImportError } from '@scs/ingest';
import { bucketFiles } from './bucket.ts';
import type { FileStore } from './file-store.ts';
import type { Reading } from './reader.ts';
import { volumeFiles } from './volume.ts';

export const fileStoreOf = ({ store, source, places }: Reading): FileStore => {
  const place = bucketPlaceOf(source);
  if (place) return bucketFiles(places.bucket(place), place, store.incoming);
  if (places.folder === undefined) throw new ImportError('FileMissing', 'spec.sources needs spec.importVolumeClaim');
  return volumeFiles(places.folder);
};
