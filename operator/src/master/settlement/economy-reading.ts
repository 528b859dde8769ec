/** Builds and checks the economy part of `chain.observed` (rules K6, K7, N3, G3). */
import { leafKinds } from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import type { EconomyReading, State } from '@scs/protocol/log';
import { actorsIn, bondedBy, economyIn } from '@scs/protocol/rules';
import type { EconomySnapshot, EconomyQuery } from './chain.ts';

export const economyQueryOf = (
  { actors, masters }: Pick<Genesis, 'actors' | 'masters'>,
  state: State,
): EconomyQuery => {
  const { landed, next, rolledOver } = economyIn(state);
  const open = (kind: (typeof leafKinds)[number]) => ({ from: landed[kind] + 1n, to: next[kind] });
  return {
    enterprises: actorsIn(state, { actors })
      .filter((a) => a.role === 'enterprise')
      .map((a) => a.address),
    masters: masters.map((m) => m.publicKey),
    open: {
      'node-rewards': open('node-rewards'),
      dividends: open('dividends'),
      slash: open('slash'),
      governance: open('governance'),
    },
    ...(rolledOver && { nextToRollOver: rolledOver.to }),
  };
};

type Bond = EconomyReading['bonds'][number];
const bondsOf = ({ enterprises, masters }: EconomyQuery, { bonded }: EconomySnapshot): readonly Bond[] => [
  ...masters.map((holder) => ({ role: 'master' as const, holder, bonded: bonded[holder] ?? 0n })),
  ...enterprises.map((holder) => ({ role: 'enterprise' as const, holder, bonded: bonded[holder] ?? 0n })),
];

/** Returns the changes to report to the log, or undefined if there are none. */
export const economyChanges = (
  question: EconomyQuery,
  figures: EconomySnapshot,
  state: State,
): EconomyReading | undefined => {
  const known = economyIn(state);
  const bonds = bondsOf(question, figures).filter(
    ({ role, holder, bonded }) => bondedBy(state, role, holder) !== bonded,
  );
  const { minted, unpromised, landed, rolledOverTo } = figures;
  const same =
    bonds.length === 0 &&
    rolledOverTo === undefined &&
    minted === known.minted &&
    unpromised === known.unpromised &&
    leafKinds.every((kind) => landed[kind] === known.landed[kind]);
  return same ? undefined : { minted, unpromised, landed, bonds, ...(rolledOverTo !== undefined && { rolledOverTo }) };
};

/**
 * Describes the first difference between a claimed reading and this master's own. An omitted bond
 * must be unchanged since `before`. Without `before`, the reading is partial and may omit any bond.
 */
export const economyReadingProblem = (
  claimed: EconomyReading,
  question: EconomyQuery,
  figures: EconomySnapshot,
  before: State | undefined,
): string | undefined => {
  if (figures.minted !== claimed.minted) return 'so much is not minted';
  if (figures.unpromised !== claimed.unpromised) return 'another amount is in the dividend pot for no one';
  if (figures.rolledOverTo !== claimed.rolledOverTo) return 'other dividends have rolled over';
  const kind = leafKinds.find((k) => figures.landed[k] !== claimed.landed[k]);
  if (kind) return `${kind} have landed otherwise`;
  const reported = new Map(claimed.bonds.map(({ role, holder, bonded }) => [`${role}/${holder}`, bonded]));
  const other = bondsOf(question, figures).find(
    ({ role, holder, bonded }) =>
      (reported.get(`${role}/${holder}`) ?? (before ? bondedBy(before, role, holder) : bonded)) !== bonded,
  );
  if (other) return `the bond of ${other.holder} reads otherwise`;
  const asked = new Set([...question.masters, ...question.enterprises]);
  const stranger = claimed.bonds.find(({ holder }) => !asked.has(holder));
  return stranger && `${stranger.holder} is nobody who bonds`;
};
