import { Registry } from 'prom-client';
import { expect, test } from 'vitest';
import type { AppliedTask } from '../applied-task.ts';
import type { Step } from '../records.ts';
import { aRecord, aStep, day } from '../testing/schedules.ts';
import { anAppliedTask } from '../testing/test-signer.ts';
import { reportMetrics } from './metrics.ts';

const ago = (seconds: number): string => new Date(day(1) - seconds * 1000).toISOString();
const condition = (type: string, status: string) => ({ type, status, lastTransitionTime: ago(20) });
const READY = [condition('Stalled', 'False'), condition('Ready', 'True')];
const aReport = (status: object | undefined): AppliedTask =>
  ({
    ...anAppliedTask({ schedule: '@daily' }),
    metadata: { name: 'buyers', creationTimestamp: ago(10) },
    status,
  }) as AppliedTask;

const scraper = (tasks: AppliedTask[], steps: Step[] = []) => {
  const registry = new Registry();
  const records = { all: async () => [aRecord('other', { steps: [aStep()] }), aRecord('q', { steps })] };
  reportMetrics(registry, () => tasks, { records, clock: { now: () => day(1) } } as never);
  return async (): Promise<string[]> =>
    (await registry.metrics()).split('\n').filter((line) => line.startsWith('scs_'));
};

const signed = (seconds: number, isAnswered = false): Step =>
  aStep({ signedAtMs: day(1) - seconds * 1000, ...(isAnswered && { answer: {} as never }) });
const signer = { question: 'q' };

test.each<[string, object | undefined, Step[], number, number]>([
  ['has no status', undefined, [], 0, 10],
  ['has no condition', { signer }, [], 0, 10],
  ['has no question', { conditions: READY }, [], 0, 10],
  ['is stalled', { conditions: [condition('Stalled', 'True'), condition('Ready', 'False')], signer }, [], 1, 20],
  ['runs again', { conditions: READY, signer }, [signed(30, true), signed(7, true), signed(5)], 0, 30],
  ['is due', { conditions: READY, signer: { ...signer, nextRunAt: ago(40) } }, [signed(90), signed(80, true)], 0, 40],
  ['is not due', { conditions: READY, signer: { ...signer, nextRunAt: ago(-40) } }, [], 0, 0],
  ['has no next run or record', { conditions: READY, signer: { question: 'lost' } }, [], 0, 0],
])('the figures of a report that %s', async (_, status, steps, stalled, late) => {
  expect(await scraper([aReport(status)], steps)()).toEqual([
    `scs_signer_report_stalled{task="buyers"} ${stalled}`,
    `scs_signer_report_late_seconds{task="buyers"} ${late}`,
  ]);
});

test('a report that loses its schedule has no figures', async () => {
  const tasks = [aReport(undefined)];
  const scrape = scraper(tasks);
  await scrape();
  tasks[0] = anAppliedTask();
  expect(await scrape()).toEqual([]);
});
