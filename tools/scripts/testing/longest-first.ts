/** Orders the test files so that no core idles at the end, on a fresh checkout too. */
import { relative } from 'node:path';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { root } from './repository.ts';
import { expectedSeconds } from './times.ts';

export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const secondsOf = ({ moduleId }: TestSpecification): number => expectedSeconds(relative(root, moduleId));
    // A worker serves one project, so the few contract tests go first and together.
    const rankOf = ({ project }: TestSpecification): number => (project.name === 'unit' ? 1 : 0);
    return (await super.sort(files)).toSorted((a, b) => rankOf(a) - rankOf(b) || secondsOf(b) - secondsOf(a));
  }
}
