/**
 * Advises an actor in the cluster of `master`, which is not among its `chosen` homes (rule N11). It
 * may have come because those are lost, so the way that needs none of them is named first.
 */
export const waysToAHome = (master: number, chosen: readonly number[]): string =>
  `Two operators can make it one by a vote: docs/guides/homes.md#if-your-only-home-is-lost. Or, if the cluster of master ${chosen.join(' or ')} still works, run this there: kubectl symphony group amend --add-home ${master}`;
