/** Runs one benchmark, and writes its figures into the manual unless the machine is under load. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { busyShare, percent, requireIdle, type LoadProbe } from './load.ts';
import { machine } from './machine.ts';
import { refreshPage, RELEASE, RESULTS_PAGE, ROOT, UNTIMED } from './page.ts';
import { markdown, plain, withBlock, type BenchReport } from './report.ts';

export interface Recorder {
  /** The repository's root, below which the results and the manual lie. */
  readonly folder: string;
  readonly probe: LoadProbe;
  readonly print: (text: string) => void;
}
export const manual: Recorder = {
  folder: ROOT,
  probe: busyShare,
  print: (text) => process.stdout.write(`${text}\n`),
};

const withMachine = (report: BenchReport, share: number): BenchReport => ({
  ...report,
  work: [...report.work, `${machine()}. Other work used ${percent(share)} of the cores before the run.`],
});

export const printOnly = async (benchmark: () => Promise<BenchReport>, { probe, print } = manual): Promise<void> => {
  const share = await probe();
  print(plain(withMachine(await benchmark(), share)));
};

const write = (report: BenchReport, folder: string): void => {
  const file = join(folder, RESULTS_PAGE);
  const block = markdown({ ...report, work: [...report.work, `**Release ${RELEASE}.**`] });
  writeFileSync(file, withBlock(readFileSync(file, 'utf8'), report.name, block));
  refreshPage(folder);
};

export const record = async (
  benchmark: () => Promise<BenchReport>,
  { folder, probe, print } = manual,
): Promise<void> => {
  print('Checking that the machine is idle');
  const share = await requireIdle('before the run', probe);
  const report = withMachine(await benchmark(), share);
  print(plain(report));
  await requireIdle('after the run', probe);
  write(report, folder);
};

/** Records a benchmark that measures no time, so that other work can't change its figures. */
export const recordUntimed = async (
  benchmark: () => Promise<BenchReport>,
  { folder, print } = manual,
): Promise<void> => {
  const measured = await benchmark();
  const report = { ...measured, work: [...measured.work, UNTIMED] };
  print(plain(report));
  write(report, folder);
};
