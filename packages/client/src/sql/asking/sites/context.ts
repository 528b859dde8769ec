/** Reads from a quote's context which Vaults GROUP BY vault asks. */
import type { Coverage } from '@scs/protocol/task';
import { peopleOf, withOnly, type QuoteContext } from '../quote-context.ts';
import type { Sites } from '../bounds/sum-bound.ts';

/** Vaults that refuse by their rule, or are `lost`, are left out as far as the quorum allows. */
export const sitesIn = (context: QuoteContext): Sites => {
  const { vaults, quorum, terms, availability, ruleWarnings = [], lost = [] } = context;
  const names = vaults.map(({ vault }, i) => vault || (terms.vaults?.names?.[i] ?? `assumed/vault-${i + 1}`));
  const refusing = ruleWarnings
    .flatMap(({ code, about }) => (code === 'rule-refuses' ? (about.sites ?? []) : []))
    .map((vault) => ({ vault, reason: 'Refused' }));
  const leftOut: Coverage['missing'] = names
    .flatMap((name) => [...refusing, ...lost].find(({ vault }) => vault === name) ?? [])
    .slice(0, Math.max(0, names.length - quorum));
  return {
    asked: names
      .filter((name) => leftOut.every(({ vault }) => vault !== name))
      .map((vault) => ({ vault, people: peopleOf(withOnly(context, [vault])) })),
    quorum,
    missing: [...(availability?.unable ?? []), ...leftOut],
  };
};
