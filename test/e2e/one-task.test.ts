/** The README's Task, from `kubectl apply` to its settlement. It is the only test of `make test` on pods. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { kubectlOf } from '../../tools/cluster/kubectl.ts';
import { repository } from '../../tools/demo/folders.ts';
import { releasedBy } from '../../tools/demo/joining.ts';
import { asRoastery } from '../../tools/demo/report.ts';
import { demoScript, followToEnd } from '../../tools/demo/scenario.ts';
import { readAnswer, signedNameOf, untilAnswered } from '../../tools/demo/signer.ts';
import type { SqlAnswer } from '../../tools/demo/truth.ts';
import { expectNearTruth } from './examples/sql.ts';
import { scenario } from './installation/scenario.ts';
import { bareScript } from './installation/script.ts';
import { PATIENCE_MS, system, useSystem } from './installation/system.ts';

const TASK = 'cheese-buyers';
const [, manifest = ''] =
  /```yaml\n([^`]*kind: Task\n[^`]*)```/.exec(readFileSync(join(repository, 'README.md'), 'utf8')) ?? [];

useSystem({ ...bareScript, manifest: demoScript.manifest, withSigner: true, withoutPlugin: true });

scenario("the README's Task", () => {
  test('it is applied, and its answer is near the truth', async () => {
    const kubectl = await kubectlOf(system.as.roastery);
    await kubectl('config', 'set-context', '--current', '--namespace=roastery');
    await kubectl.applyText(manifest);
    await untilAnswered(system, TASK);
    const { statements } = JSON.parse(await readAnswer(kubectl, TASK, 'result.json')) as { statements: SqlAnswer[] };
    expect(statements.map(({ rows }) => rows.length)).toEqual([3]);
    await expectNearTruth(system.data, statements, 0);
  });

  test('T2, K2: three Vaults computed it, and the chain has charged its quote', async () => {
    const signed = await signedNameOf(system.kubectl, TASK);
    const task = await followToEnd(system, signed, PATIENCE_MS);
    expect(task.status?.state).toBe('completed');
    expect(releasedBy(task)).toEqual(['alder/shoppers', 'birch/shoppers', 'cedar/shoppers']);
    expect(task.status?.fee?.charged).toBe(task.status?.fee?.quoted);
    const verified = await asRoastery(system, 'verify', `task/${signed}`, '--chain-url', `${system.chainUrl}/v1`);
    expect(verified).toMatch(/^ok +chain /m);
  });
})();
