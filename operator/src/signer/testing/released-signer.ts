/** For tests: the signer's objects in `release-f44df17a`, whose README lists its Tasks. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { zstdDecompressSync } from 'node:zlib';
import type { KubeObject } from '../../kube/objects.ts';
import type { AppliedTask } from '../applied-task.ts';

const at = (name: string): string => join(import.meta.dirname, 'release-f44df17a', name);

/** The signer ran with these settings. */
export const RELEASED_ENVIRONMENT = {
  SCS_NAMESPACE: 'roastery',
  SCS_KEYS: at('keys'),
  SCS_GENESIS: at('genesis.bin'),
  SCS_POLICY: 'scs-signer-roastery',
  SCS_MAX_FEE_PER_TASK: '2000',
  SCS_MAX_FEE_PER_DAY: '9000',
  SCS_MAX_EPSILON_PER_TASK: '1',
  SCS_MAX_EPSILON_PER_DAY: '10',
};

export interface ReleasedCluster {
  /** The masters' time, in RFC 3339. */
  readonly time: string;
  readonly objects: readonly KubeObject[];
}

export const releasedCluster = (moment: 'stopped' | 'later'): ReleasedCluster =>
  JSON.parse(zstdDecompressSync(readFileSync(at(`${moment}.json.zst`))).toString()) as ReleasedCluster;

export const releasedManifests = (): AppliedTask[] =>
  JSON.parse(readFileSync(at('manifests.json'), 'utf8')) as AppliedTask[];
