/** Runs the `sh` blocks of docs/operate/install.md, each by its parties, and checks the report. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from '../../../release/artefact.ts';
import { publicAddress } from '../../cluster/sites/internet.ts';
import type { SqlAnswer } from '../../demo/truth.ts';
import { expectStudyNearTruth } from '../../e2e/examples/hospitals.ts';
import type { Party } from './party.ts';

/** Alder and birch share the operator's cluster. Cedar is behind the firewall. */
export type Parties = Readonly<Record<'operator' | 'institute' | 'alder' | 'birch' | 'cedar', Party>>;

type SomeParties = Partial<Parties> & Pick<Parties, 'operator'>;

const READERS: Readonly<Record<string, readonly (keyof Parties)[]>> = {
  everybody: ['operator', 'institute', 'alder', 'birch', 'cedar'],
  "each cluster's administrator": ['operator', 'cedar'],
  'the operator': ['operator'],
  'the analyst': ['institute'],
  'each hospital': ['alder', 'birch', 'cedar'],
};

/** Finds the count in a printed answer. `error` is six standard deviations of its noise. */
export const assertCountNear = (answer: string, truth: number, error: number): void => {
  const found = Number(/^ *(\d[\d,]+) /m.exec(answer)?.[1]?.replaceAll(',', ''));
  assert.ok(Math.abs(found - truth) < error, `${found} is far from ${truth}`);
};

export const handOverInvitations = (parties: SomeParties): void => {
  for (const { name, folder } of Object.values(parties)) {
    const written = join(parties.operator.folder, `${name}.invitation`);
    if (existsSync(written)) renameSync(written, join(folder, `${name}.invitation`));
  }
};

/** Stops before the heading `until`, if one is given. */
export const followPage = async (parties: SomeParties, until?: string): Promise<void> => {
  // The operator reaches its cluster at a public address, and the analyst has no cluster.
  await parties.operator.run(`kubectl config view --flatten > ~/kubeconfig; export KUBECONFIG=~/kubeconfig
kubectl config set-cluster "$(kubectl config get-clusters | tail -1)" --server https://${publicAddress}:6443`);
  await parties.institute?.run('unset KUBECONFIG');

  const page = readFileSync(join(repository, 'docs/operate/install.md'), 'utf8');
  const part = until ? page.slice(0, page.indexOf(until)) : page;
  for (const [, who = '', block = ''] of part.matchAll(/^```sh\n(?:# )?(.*?)\n(.*?)^```/gms)) {
    assert.ok(READERS[who], `nobody is "${who}"`);
    for (const name of READERS[who]) await parties[name]?.run(block);
    handOverInvitations(parties);
  }
};

export const assertReportNearTruth = async ({ institute, cedar }: Parties): Promise<void> => {
  const report = await institute.json<{ statements: SqlAnswer[] }>('kubectl symphony result task/report -o json');
  await expectStudyNearTruth(join(cedar.folder, 'records'), report.statements);
};
