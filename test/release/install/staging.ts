/**
 * Installs the staging group of docs/operate/install-full.md, which is the demo, on two nodes that
 * enforce NetworkPolicies. It runs all commands that the demo prints in one shell, and before the
 * last one the tutorial to which that page leads.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { shellWord } from '@scs/runtime/escapes';
import { ensureCrane } from '../../../tools/cluster/tools/tools.ts';
import { prepareData } from '../../../tools/demo/data.ts';
import { chartImageNames, imageSpec } from '../../../tools/images/specs.ts';
import { repository } from '../../../tools/release/artefact.ts';
import { cacheFolder } from '../../../tools/scripts/host/paths.ts';
import { shellBlocksOf } from '../../group/shell-blocks.ts';
import type { Party } from './party.ts';
import { onTwoSites } from './trial.ts';

const GUIDE = 'docs/operate/install-full.md';
const TUTORIAL = 'docs/start/your-own-data.md';
const PATIENTS = 'examples/try/north.csv';
/** This is more than six standard deviations of a count's noise. */
const MAX_ERROR = 150;

/** Nothing can be downloaded at a site. */
const fetchAll = (): Promise<unknown> =>
  Promise.all([ensureCrane(), prepareData(), ...chartImageNames.map((name) => imageSpec(name))]);

/** Returns the commands with which the demo ends. */
const installDemo = async (operator: Party): Promise<string[]> => {
  await operator.run(`cd ${shellWord(repository)}
export XDG_CACHE_HOME=${shellWord(dirname(cacheFolder()))} CONTEXT=$(kubectl config current-context) YES=1`);
  const blocks = await shellBlocksOf(join(repository, GUIDE));
  const printed = await operator.run(blocks.find((block) => block.includes('make demo'))!);
  return printed.slice(printed.indexOf('Paste this')).match(/^(source|kubectl|make) .*/gm) ?? [];
};

/** Returns the group's answer. */
const followTutorial = async (operator: Party): Promise<string> => {
  const blocks = await shellBlocksOf(join(repository, TUTORIAL));
  await operator.run(`cp ${shellWord(join(repository, PATIENTS))} . && export KUBECONFIG=$PWD/admin.kubeconfig`);
  return operator.run(blocks.join('\n'));
};

const assertCountsNearTruth = (answer: string): void => {
  const rows = readFileSync(join(repository, PATIENTS), 'utf8').split('\n');
  for (const sex of ['F', 'M']) {
    const truth = rows.filter((row) => row.includes(`,${sex},`)).length;
    const count = Number(new RegExp(`^${sex} +([\\d,]+)`, 'm').exec(answer)?.[1]?.replaceAll(',', ''));
    assert.ok(Math.abs(count - truth) < MAX_ERROR, `${count} is far from ${truth}`);
  }
};

export const tryStaging = async (release: string, folder: string): Promise<void> => {
  await fetchAll();
  await onTwoSites(release, folder, 'full', async ({ outside }) => {
    const operator = await outside('operator');
    const commands = await installDemo(operator);
    const removal = commands.pop()!;
    // The tour ends with the masters' state, which the API server must read on both nodes.
    for (const command of commands) assert.doesNotMatch(await operator.run(command), /MasterAway/);
    assertCountsNearTruth(await followTutorial(operator));
    // The removal refuses to take a Vault that the reader opened.
    await operator.run(`if ${removal}; then exit 1; fi
kubectl annotate vault patients -n alder scp.symphony.foundation/allow-deletion=true
kubectl delete vault patients -n alder`);
    await operator.run(removal);
    const left = `kubectl --kubeconfig ${operator.site.kubeconfig} get namespaces,clusterroles,crds -o name`;
    assert.doesNotMatch(await operator.run(left), /scs|symphony|alder|club/);
  });
};
