/**
 * Installs the staging group of docs/operate/install-full.md on one cluster, and then follows the
 * tutorial to which that page leads. The operator plays all members.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseDocument } from 'yaml';
import { repository } from '../../../tools/release/artefact.ts';
import { shellBlocksOf } from '../../group/shell-blocks.ts';
import { followPage } from './page.ts';
import type { Party } from './party.ts';
import { onTwoSites } from './trial.ts';

const GUIDE = 'docs/operate/install-full.md';
const TUTORIAL = 'docs/start/your-own-data.md';
const PATIENTS = 'examples/try/north.csv';
/** This is more than six standard deviations of a count's noise. */
const MAX_ERROR = 150;

/** Lets the operator submit Tasks as roastery, which is the first submitter in the group's file. */
const addOwnUser = async (operator: Party): Promise<void> => {
  const user = await operator.run("kubectl auth whoami -o 'jsonpath={.status.userInfo.username}'");
  const file = join(operator.folder, 'kit/examples/demo/group.yaml');
  const group = parseDocument(readFileSync(file, 'utf8'));
  group.addIn(['submitters', 0, 'kubernetesUsers'], user);
  writeFileSync(file, String(group));
};

const forwardDevnet = (operator: Party): Promise<string> =>
  operator.run(`
kubectl -n scs port-forward service/scs-devnet 8080 > /dev/null &
curl --silent --fail --output /dev/null --retry 8 --retry-connrefused http://127.0.0.1:8080/v1`);

/** Runs the tutorial with the changes that the guide names. Returns the group's answer. */
const followTutorial = async (operator: Party): Promise<string> => {
  const blocks = await shellBlocksOf(join(repository, TUTORIAL));
  await operator.run(`cp kit/${PATIENTS} demo && cd demo`);
  for (const block of blocks.slice(0, -1)) await operator.run(block);
  return operator.run(blocks.at(-1)!.replace(/ --kubeconfig \S+/, ''));
};

const assertCountsNearTruth = (answer: string): void => {
  const rows = readFileSync(join(repository, PATIENTS), 'utf8').split('\n');
  for (const sex of ['F', 'M']) {
    const truth = rows.filter((row) => row.includes(`,${sex},`)).length;
    const count = Number(new RegExp(`^${sex} +([\\d,]+)`, 'm').exec(answer)?.[1]?.replaceAll(',', ''));
    assert.ok(Math.abs(count - truth) < MAX_ERROR, `${count} is far from ${truth}`);
  }
};

export const tryStaging = (release: string, folder: string): Promise<void> =>
  onTwoSites(release, folder, 'small', async ({ outside }) => {
    const operator = await outside('operator');
    await followPage({ operator }, { path: GUIDE, until: 'Found the group' });
    await addOwnUser(operator);
    await followPage(
      { operator },
      { path: GUIDE, from: 'A staging group without hardware', until: 'Ask the staging group' },
    );
    await forwardDevnet(operator);
    await followPage({ operator }, { path: GUIDE, from: 'Ask the staging group' });
    assertCountsNearTruth(await followTutorial(operator));
    await operator.run('kubectl -n roastery wait tasks --all --for=condition=Completed --timeout=5m');
  });
