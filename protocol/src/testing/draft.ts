/** For tests that call one rule on a state that they write themselves. */
import type { MetaRecord } from '../log/state.ts';
import type { RuleContext } from '../rules/common/context.ts';
import { Draft } from '../rules/common/draft.ts';
import type { World } from './world.ts';

/** The world stays as it is, so all tests of a file can share one. */
export const draftOf = (world: World, meta: Partial<MetaRecord> = {}): { draft: Draft; ctx: RuleContext } => {
  const { genesis, genesisDigest, time, height, state } = world;
  const draft = new Draft(state.put('meta', '', { ...state.must('meta'), ...meta }));
  return { draft, ctx: { genesis, genesisDigest, time, height: height + 1n, state: draft } };
};
