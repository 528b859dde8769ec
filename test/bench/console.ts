/**
 * Measures the CPU time of the console's page and server, with many tasks and with a large result.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { answerView } from '@scs/cli/internal/console/sql-view.ts';
import { answerTo, aResult } from '@scs/client/testing/query-answer.ts';
import { aCatalogue } from '@scs/protocol/testing/genesis.ts';
import { certifiedLeaf } from '@scs/protocol/testing/log.ts';
import { testApiServer } from '@scs/client/testing/api-server.ts';
import { symphony } from '@scs/cli/testing/cli.ts';
import { settledTask } from '@scs/client/testing/settled-task.ts';
import { taskStatus } from '@scs/operator/internal/master/projection/task-status.ts';
import { pageFiles } from '../../cli/page-files.ts';
import { openBrowser } from '../integration/browser/chromium.ts';
import { median, milliseconds } from './figures.ts';
import type { BenchReport } from './report.ts';

const PAGE = 500;
/** Fails after a minute, because headless Chromium sometimes stops giving a page frames. */
const PAINTED = `new Promise((done, fail) => {
  requestAnimationFrame(() => requestAnimationFrame(done));
  setTimeout(fail, 60_000, new Error('the page got no frame'));
})`;
const ownMs = (): number => (process.cpuUsage().user + process.cpuUsage().system) / 1000;

/** Lists copies of one completed task, page by page. A watch then receives no events. */
const apiServerOf = async (count: number) => {
  const { task, record, world } = await settledTask();
  const status = taskStatus(record, certifiedLeaf(world, `task/${record.uid}`));
  const metadata = { namespace: 'roastery', resourceVersion: '1', creationTimestamp: '2026-01-01T00:00:00Z' };
  const copy = (n: number) => ({ ...task, status, metadata: { ...metadata, name: `copy-${n}`, uid: `${n}` } });
  let listed = 0;
  return testApiServer((path) => {
    if (path.endsWith('/challenges')) return { body: { items: [], metadata } };
    if (!path.endsWith('/tasks')) return { body: copy(0) };
    if (listed >= count) return { body: { type: 'BOOKMARK', object: { metadata } } };
    const items = Array.from({ length: PAGE }, () => copy(listed++));
    return { body: { items, metadata: { ...metadata, continue: listed < count ? 'more' : '' } } };
  });
};

export const consolePage = async (quick: boolean): Promise<BenchReport> => {
  const count = quick ? PAGE : 10_000;
  const all = `${count.toLocaleString('en-US')} questions`;
  await using ending = new AsyncDisposableStack();
  const folder = ending.adopt(mkdtempSync(join(tmpdir(), 'scs-bench-')), (made) => rmSync(made, { recursive: true }));
  writeFileSync(join(folder, 'kubeconfig'), ending.use(await apiServerOf(count)).kubeconfig);
  const page = await ending.use(await openBrowser()).newPage({ reducedMotion: 'reduce' });
  page.setDefaultTimeout(300_000);
  const { signal } = ending.adopt(new AbortController(), (running) => running.abort());
  const link = await new Promise<string>(
    (onOut) => void symphony(['console', '--no-open', '--kubeconfig', join(folder, 'kubeconfig')], { signal, onOut }),
  );
  const start = ownMs();
  await page.goto(link);
  await page.getByText(all).waitFor();
  const read = ownMs() - start;

  const tools = await page.context().newCDPSession(page);
  await tools.send('Performance.enable');
  const rendererMs = async () =>
    1000 * (await tools.send('Performance.getMetrics')).metrics.find(({ name }) => name === 'ProcessTime')!.value;
  const cost = async (act: () => Promise<unknown>, selector: string): Promise<number> => {
    const before = await rendererMs();
    await act();
    await page.locator(selector).first().waitFor();
    await page.evaluate(PAINTED);
    return (await rendererMs()) - before;
  };
  const view = await cost(() => page.reload(), '.task');
  const filters: number[] = [];
  for (const n of [1, 2, 3, 4, 5]) filters.push(await cost(() => page.locator('input').fill(`copy-${n}`), '.task'));
  const values = Array.from({ length: 4096 }, (_, i) =>
    BigInt(Math.round(500 * Math.sin(i / 300) + 90 * Math.sin(i * i))),
  );
  const vector = { kind: 'vector' as const, length: values.length, bound: 1, microRho: 700n, values };
  const answer = answerTo(aResult([{ label: 'all', count: 900n }], { vector }));
  const value = { warnings: [], answer: answerView(answer, aCatalogue(), new Date()) };
  await page.route('**/api/result', (route) => route.fulfill({ json: { value } }));
  const draw = await cost(() => page.evaluate("location.hash = '#/tasks/roastery/copy-0'"), '[aria-label=line]');
  const bare = await cost(() => page.goto(new URL('icon.svg', link).href), 'svg');
  const bytes = (await pageFiles()).reduce((sum, [, gzip]) => sum + Buffer.byteLength(gzip, 'base64'), 0);
  const rows = [
    ['bare: Chromium shows one icon', milliseconds(bare)],
    [`the page loads and shows a list of ${all}`, milliseconds(view)],
    ['the filter changes, median of 5', milliseconds(median(filters))],
    ["a task's page draws 4,096 numbers for the first time", milliseconds(draw)],
    [`the plugin reads ${all}, with the stand-in's own time`, milliseconds(read)],
  ];
  const work = [`The page has ${Math.round(bytes / 1000)} KB by gzip, with its runbooks.`];
  return { name: 'console', work, tables: [{ head: ['work', 'processor time'], rows }] };
};
