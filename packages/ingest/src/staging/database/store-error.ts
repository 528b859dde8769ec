/** The failures of the database and its volume, which no imported file causes. */
import { CodedError } from '@scs/runtime';

/** StorageFull clears once there is free space. StoreBroken lasts until the file is reopened. */
export class StoreError extends CodedError<'StoreFailed' | 'StoreLocked' | 'StorageFull' | 'StoreBroken'> {}

export const storageFullError = (): StoreError =>
  new StoreError('StorageFull', "the Vault's volume has no room for new work; enlarge it", undefined);
