/** Runs the `sh` blocks of an installation guide, each by its parties, and checks the report. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import type { PlainFit } from '@scs/client';
import { publicAddress } from '../../../tools/cluster/sites/internet.ts';
import { repository } from '../../../tools/release/artefact.ts';
import type { SqlAnswer } from '../../../tools/demo/truth.ts';
import { expectHazardsNearTruth } from '../../e2e/examples/hospital-fits.ts';
import { expectStudyNearTruth } from '../../e2e/examples/hospitals.ts';
import { digestIn, enterpriseAddress } from '../../group/told.ts';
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
  'each hospital with its own cluster': ['cedar'],
  "each hospital in the operator's cluster": ['alder', 'birch'],
  'each hospital whose proxy has a password': ['alder', 'birch', 'cedar'],
};

/** Finds the count in a printed answer. `error` is six standard deviations of its noise. */
export const assertCountNear = (answer: string, truth: number, error: number): void => {
  const found = Number(/^ *(\d[\d,]+) /m.exec(answer)?.[1]?.replaceAll(',', ''));
  assert.ok(Math.abs(found - truth) < error, `${found} is far from ${truth}`);
};

/** The operator reaches its cluster at a public address, which its invitations then name. */
export const usePublicAddress = (operator: Party): Promise<string> =>
  operator.run(`kubectl config view --flatten > ~/kubeconfig; export KUBECONFIG=~/kubeconfig
kubectl config set-cluster "$(kubectl config get-clusters | tail -1)" --server https://${publicAddress}:6443`);

export const handOverInvitations = (parties: SomeParties): void => {
  for (const { name, folder } of Object.values(parties)) {
    const written = join(parties.operator.folder, `${name}.invitation`);
    if (existsSync(written)) renameSync(written, join(folder, `${name}.invitation`));
  }
};

const tellDigest = async (parties: SomeParties, invited: string): Promise<void> => {
  for (const party of Object.values(parties)) await party.run(`DIGEST=${digestIn(invited)}`);
};

const tellAddresses = async (parties: SomeParties): Promise<void> => {
  for (const name of READERS['each hospital']!) {
    const folder = parties[name]?.folder;
    if (folder) await parties.operator.run(`${name.toUpperCase()}=${enterpriseAddress(folder, name)}`);
  }
};

interface PagePart {
  /** The page's path in the repository. The default is the guide for a pilot. */
  readonly path?: string;
  readonly from?: string;
  readonly until?: string;
}

/** Runs the blocks between two headings, by default from the page's start to its end. */
export const followPage = async (
  parties: SomeParties,
  { path = 'docs/operate/install.md', from, until }: PagePart,
): Promise<void> => {
  const page = readFileSync(join(repository, path), 'utf8');
  const placeOf = (heading: string): number => {
    assert.ok(page.includes(`## ${heading}\n`), `the page has no heading "${heading}"`);
    return page.indexOf(`## ${heading}\n`);
  };
  const part = page.slice(from ? placeOf(from) : 0, until ? placeOf(until) : undefined);
  for (const [, who = '', block = ''] of part.matchAll(/^```sh\n(?:# )?(.*?)\n(.*?)^```/gms)) {
    assert.ok(READERS[who], `nobody is "${who}"`);
    if (block.includes('group admit')) await tellAddresses(parties);
    for (const name of READERS[who]) {
      const printed = await parties[name]?.run(block);
      if (printed !== undefined && block.includes('group invite')) await tellDigest(parties, printed);
    }
    handOverInvitations(parties);
  }
};

export const assertStudyNearTruth = async ({ institute, cedar }: Parties): Promise<void> => {
  const report = await institute.json<{ statements: SqlAnswer[] }>('kubectl symphony result task/report -o json');
  await expectStudyNearTruth(join(cedar.folder, 'records'), report.statements);
  expectHazardsNearTruth(await institute.json<PlainFit>('kubectl symphony result task/hazards -o json'));
};
