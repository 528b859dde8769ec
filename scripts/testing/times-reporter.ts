/** A Vitest reporter for `scripts/test.ts`, which records the time of each file. */
import { relative } from 'node:path';
import type { Reporter, TestModule } from 'vitest/node';
import { root } from './repository.ts';
import { recordTimes, type FileTime } from './times.ts';

const rounded = (seconds: number): number => Math.round(seconds * 100) / 100;

const timeOf = (module: TestModule): FileTime => {
  const { collectDuration, duration } = module.diagnostic();
  const { processorSeconds } = module.meta();
  return {
    seconds: rounded((collectDuration + duration) / 1000),
    ...(processorSeconds !== undefined && { processorSeconds: rounded(processorSeconds) }),
  };
};

export default class TimesReporter implements Reporter {
  /** Records each file when it ends, so that a run that is cut off leaves its times. */
  onTestModuleEnd(module: TestModule): void {
    recordTimes({ files: { [relative(root, module.moduleId)]: timeOf(module) } });
  }
}
