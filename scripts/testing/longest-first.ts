/** Orders the test files so that no core idles at the end, on a fresh checkout too. */
import { relative } from 'node:path';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { root } from './repository.ts';
import { expectedSeconds, readTimes } from './times.ts';

/** These integration tests run whole groups, and take longest, in this order. */
const LONGEST_INTEGRATION = [
  'sql',
  'console',
  'governance',
  'challenges',
  'agreement',
  'masters',
  'training',
  'two-builds',
  'sources',
  'replacement',
  'joining',
].map((name) => `test/integration/${name}.test.ts`);

const rankOf = ({ moduleId }: TestSpecification): number => {
  const rank = LONGEST_INTEGRATION.indexOf(relative(root, moduleId));
  return rank < 0 ? LONGEST_INTEGRATION.length : rank;
};

export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const times = readTimes();
    const seconds = new Map(files.map((file) => [file, expectedSeconds(relative(root, file.moduleId), times)]));
    const sorted = await super.sort(files);
    const unit = sorted.filter(({ project }) => project.name === 'unit');
    const others = sorted.filter(({ project }) => project.name !== 'unit').toSorted((a, b) => rankOf(a) - rankOf(b));
    return [...others, ...unit.toSorted((a, b) => (seconds.get(b) ?? 0) - (seconds.get(a) ?? 0))];
  }
}
