/** The requests with which `sql` finds the report that the test before it has stored. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { CustomObjectsApi } from '@kubernetes/client-node';
import { isAnswerLabel } from '@scs/client/internal/task/answer-labels.ts';
import type { Task } from '@scs/protocol/resources';
import type { ConsoleSystem } from '../console/system.ts';
import { until } from '../masters/group.ts';

export const lookupScenario = (system: () => ConsoleSystem): void =>
  test("a stored answer comes from the API server's cache alone, and one without labels gets them", async () => {
    const { at, command, group, tasks } = system();
    const list = vi.spyOn(CustomObjectsApi.prototype, 'listNamespacedCustomObject');
    onTestFinished(() => list.mockRestore());
    const ask = async () => {
      list.mockClear();
      expect(await command(['sql', '-f', at('report.sql'), '--budget', '40%'])).toContain('Stored result of task/');
      const items = list.mock.settledResults.flatMap(({ value }) => (value as { items: Task[] }).items);
      const scans = list.mock.calls.filter(([{ resourceVersion }]) => resourceVersion !== '0').length;
      return { scans, read: new Set(items.map(({ metadata }) => metadata.name)).size };
    };
    const answering = async () =>
      (await tasks()).find(({ metadata }) => Object.keys(metadata.labels ?? {}).some(isAnswerLabel));
    expect(await ask()).toEqual({ scans: 0, read: 1 });

    const { name, labels } = (await answering())!.metadata;
    await until('the labels are gone', async () => {
      const task = (await answering())!;
      return group.admin.replace({ ...task, metadata: { ...task.metadata, labels: {} } });
    });
    await until('the cache has seen that', async () => (await ask()).scans > 0);
    expect((await answering())?.metadata).toMatchObject({ name, labels });
    await until('the cache has the labels', async () => (await ask()).scans === 0);
    expect(await tasks()).toHaveLength(2);
  });
