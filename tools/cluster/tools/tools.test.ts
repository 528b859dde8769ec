import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { withLock } from '../../scripts/host/lock.ts';
import { checkedName } from '../../scripts/testing/cluster-folders.ts';
import { isRecentHelm, minorOf } from './tools.ts';

test('versions are read from what the tools print', () => {
  expect(minorOf('Client Version: v1.32.4-dispatcher')).toBe(32);
  expect(minorOf('Kubernetes v1.37.2')).toBe(37);
  expect(minorOf('etcd Version: 3.7.0')).toBe(0);
  expect([isRecentHelm('v3.16.4+g1'), isRecentHelm('v3.19.0+g1'), isRecentHelm('v4.1.4+g1'), isRecentHelm('')]).toEqual(
    [false, true, true, false],
  );
});

test('names that would leave the state folder are refused', () => {
  expect(checkedName('side-a')).toBe('side-a');
  for (const name of ['', '..', 'a/b', 'A', '-a', 'a-', 'x'.repeat(40)])
    expect(() => checkedName(name)).toThrow('is no name');
});

test('holders of a lock follow one another', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lock-'));
  let inside = 0;
  let most = 0;
  const work = async (): Promise<void> => {
    inside += 1;
    most = Math.max(most, inside);
    await turn();
    writeFileSync(join(folder, 'seen'), String(inside));
    inside -= 1;
  };
  try {
    await Promise.all([1, 2, 3].map(() => withLock(join(folder, 'lock'), work)));
    expect(most).toBe(1);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
});

test.each(['programs.lock', 'go.lock'])(
  '%s pins each package by its checksum, and takes all from conda-forge',
  (name) => {
    const lines = readFileSync(join(import.meta.dirname, name), 'utf8').split('\n');
    const packages = lines.slice(lines.indexOf('@EXPLICIT') + 1).filter((line) => line !== '');
    expect(packages.length).toBeGreaterThan(0);
    for (const line of packages)
      expect(line).toMatch(
        /^https:\/\/conda\.anaconda\.org\/conda-forge\/linux-64\/[\w.-]+\.(conda|tar\.bz2)#sha256:[0-9a-f]{64}$/,
      );
  },
);
