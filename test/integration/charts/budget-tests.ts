/**
 * B4: `resolve --budget` on a real API server, from the Domain object just as masters project it.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { formatSym } from '@scs/protocol/core';
import { encodeGenesis } from '@scs/protocol/governance';
import { aGenesis, vaultNames } from '@scs/protocol/testing/genesis.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { desiredObject } from '@scs/operator/internal/master/projection/cluster-objects.ts';
import { symphony } from '../../../cli/src/testing/cli.ts';
import { installed } from './rig.ts';

const genesis = aGenesis();
const example = resolve(import.meta.dirname, '../../../cli/src/testing/query-task.yaml');
let folder: string;
const world = World.ready(genesis);

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'scs-budget-'));
  writeFileSync(join(folder, 'genesis.bin'), encodeGenesis(genesis));
  const { kubectl } = installed;
  world.runTo(world.submit(aTask().asking()), 'verifying');
  world.submit(aTask().asking());
  const { spec, status } = desiredObject(
    { genesis, state: world.state, leaf: () => undefined },
    'Domain',
    'retail.purchase',
  )!;
  await kubectl.apply({
    apiVersion: 'scp.symphony.foundation/v1alpha1',
    kind: 'Domain',
    metadata: { name: 'retail.purchase' },
    spec,
  });
  await kubectl(
    'patch',
    'domain',
    'retail.purchase',
    '--subresource=status',
    '--type=merge',
    '-p',
    JSON.stringify({ status }),
  );
});
afterAll(() => rmSync(folder, { recursive: true }));

const budget = (...args: string[]) =>
  symphony(['resolve', '-f', example, '--budget', '--kubeconfig', installed.plane.kubeconfig, ...args], {
    environment: { SCS_GENESIS: join(folder, 'genesis.bin') },
  });

test('how many more such tasks the odometers allow', async () => {
  const { code, out, err } = await budget();
  expect([code, err]).toEqual([0, '']);
  expect(out.split('\n').slice(-4)).toEqual([
    "such tasks now    2 with the quorum, the submitter's share not counted",
    ...vaultNames.map((vault) => `                  ${vault}: 2 such tasks`),
  ]);
});
test('as JSON', async () => {
  const { out } = await budget('-o', 'json');
  expect(JSON.parse(out).budget).toMatchObject({
    tasks: '2',
    shareCounted: false,
    vaults: [{ left: '250000' }, {}, {}],
  });
});
test('K1: the price is the one that the masters charge', async () => {
  const other = World.ready(genesis);
  const uid = other.submit(aTask().asking());
  other.runTo(uid, 'verifying');
  const sym = formatSym(other.task(uid).charge!);
  expect((await budget()).out).toContain(`price             ${sym} SYM if ${vaultNames.join(', ')} deliver`);
  expect(JSON.parse((await budget('-o', 'json')).out).price).toEqual({ amount: sym, vaults: vaultNames });
});
test('C1: only the chosen Vaults are priced and counted', async () => {
  const chosen = join(folder, 'chosen.yaml');
  writeFileSync(chosen, readFileSync(example, 'utf8').replace(/quorum: .*/, 'quorum: all\n    vaults: largest 2'));
  const { price, budget: left } = JSON.parse((await budget('-f', chosen, '-o', 'json')).out);
  const asked = vaultNames.slice(0, 2);
  expect([price.vaults, left.vaults.map(({ vault }: { vault: string }) => vault)]).toEqual([asked, asked]);
});
