import { expect, test } from 'vitest';
import { API_VERSION } from '@scs/protocol/resources';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import type { Settings } from '../settings.ts';
import { signManifest } from './submit-manifest.ts';

const settings: Settings = {
  text: () => undefined,
  variable: () => undefined,
  flag: () => false,
  err: () => undefined,
  now: () => new Date(0),
  signal: AbortSignal.abort(),
};

test.each([
  { class: 'compute', compute: { program: { file: 'absent.bin' } } },
  { class: 'train', train: { program: { file: 'absent.bin' } } },
  { class: 'compute', compute: { score: { file: 'absent.bin' } } },
  { class: 'compute', audience: { models: { churn: 'absent.bin' } } },
])('a manifest may name no file unless its caller allows it: %j', async (spec) => {
  const yaml = JSON.stringify({ apiVersion: API_VERSION, kind: 'Task', metadata: { name: 'question' }, spec });
  const manifest = { yaml, file: 'The Task', validSeconds: 60, missingBounds: 'refuse' } as const;
  await expect(signManifest(settings, manifest, aGenesis())).rejects.toMatchObject({
    code: 'ManifestInvalid',
    message: expect.stringContaining('absent.bin'),
  });
});
