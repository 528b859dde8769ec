import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { repository } from '../folders.ts';
import { OLDEST_MINOR, roomProblem, storageProblem, versionProblem } from './checks.ts';
import type { Survey } from './survey.ts';
import type { Target } from './target.ts';

const GIB = 1024 ** 3;
const fitting: Survey = {
  server: 'https://cluster.example',
  version: 'v1.31.4-eks-2d5f260',
  nodes: [{ cores: 2, bytes: 8 * GIB }],
  storageClasses: [{ name: 'gp3', isDefault: true }],
  apiServerPorts: [443],
  apiServerAddresses: [],
  isOpenShift: false,
};
const target: Target = {
  context: 'mine',
  registry: 'r.example',
  valuesFile: undefined,
  isConfirmed: false,
  addsNodes: false,
};
const small = { cores: 0.9, bytes: 3 * GIB };

const problemsOf = (found: Survey, given = target): string[] =>
  [versionProblem(found), storageProblem(found, given), roomProblem(found, given)].filter((one) => one !== undefined);

test.each<[Partial<Survey>, string]>([
  [{ version: 'v1.30.9+k3s1' }, 'is at v1.30.9+k3s1. Upgrade it to 1.31'],
  [{ storageClasses: [] }, 'Install a provisioner'],
  [{ storageClasses: [{ name: 'gp2', isDefault: false }] }, 'Choose one of gp2'],
  [{ nodes: [] }, 'No ready node with Linux on x86-64'],
  [{ nodes: [small] }, 'the nodes have 0.9 cores and 3.0 GiB free'],
  [{ nodes: [{ cores: 8, bytes: GIB }] }, 'AUTOSCALING=1'],
])('a cluster with %j is refused: %s', (change, words) => {
  expect(problemsOf({ ...fitting, ...change })).toEqual([expect.stringContaining(words)]);
});

test('room adds up over the nodes, and a cluster that adds nodes needs none', () => {
  expect(problemsOf({ ...fitting, nodes: [small, small] })).toEqual([]);
  expect(problemsOf({ ...fitting, nodes: [] }, { ...target, addsNodes: true })).toEqual([]);
});

test('the demo takes the versions that the chart takes', () => {
  expect(readFileSync(join(repository, 'charts/scs/Chart.yaml'), 'utf8')).toContain(`">=1.${OLDEST_MINOR}.0-0"`);
});
