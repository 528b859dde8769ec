import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { createStartChecks } from './start-check-ports.ts';

test("a guest that does not start is explained by its own pod's events", async () => {
  const asked: unknown[] = [];
  const list = async (_: unknown, selection: unknown) => {
    asked.push(selection);
    return { items: [{ reason: 'FailedCreatePodSandBox', note: 'no runtime' }] };
  };
  const agent = { cluster: { list }, config: { namespace: 'alder' } };
  const checks = createStartChecks(agent as never, {} as never, (vault) => asked.push(vault));
  checks.observe('shoppers', '', [{ metadata: { name: 'pod', uid: 'u' }, spec: { nodeName: 'n', containers: [] } }]);
  await setImmediate();
  expect(asked).toEqual([{ namespace: 'alder', fieldSelector: 'regarding.uid=u' }, 'shoppers']);
  expect(await checks.verdictOf('shoppers', [], new AbortController().signal)).toMatchObject({
    reason: 'SandboxFailed',
    message: expect.stringMatching(/^Node n: no runtime/),
  });
});
