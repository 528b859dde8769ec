/** Orders the unit tests so that no core idles at the end, on a fresh checkout too. */
import { relative } from 'node:path';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { root } from './repository.ts';
import { expectedSeconds, readTimes } from './times.ts';

export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const times = readTimes();
    const seconds = new Map(files.map((file) => [file, expectedSeconds(relative(root, file.moduleId), times)]));
    const sorted = await super.sort(files);
    const unit = sorted.filter(({ project }) => project.name === 'unit');
    const others = sorted.filter(({ project }) => project.name !== 'unit');
    return [...others, ...unit.toSorted((a, b) => (seconds.get(b) ?? 0) - (seconds.get(a) ?? 0))];
  }
}
