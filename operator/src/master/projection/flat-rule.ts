/** Reduces a derivation rule to its group names. The catalogue has each group's values (S2). */
import type { DerivationRule } from '@scs/protocol/catalogue';

export const flatRule = (rule: DerivationRule): object => {
  const { from, kind } = rule;
  switch (rule.kind) {
    case 'bucket':
      return {
        kind,
        from,
        buckets: rule.buckets.map((b) => b.name),
        ...(rule.otherwise && { otherwise: rule.otherwise }),
      };
    case 'boolean':
      return { kind, from, buckets: ['true'], otherwise: 'false' };
    case 'threshold':
      return { kind, from, buckets: [rule.below, ...rule.bands.map((b) => b.name)] };
    case 'values':
    case 'key':
    case 'number':
    case 'listedNumbers':
    case 'nullableBoolean':
    case 'timestamp':
    case 'text':
      return rule;
    case 'hash':
      return { kind, from, groups: rule.groups };
    case 'aggregate':
      return { kind, from, unit: rule.unit };
  }
};
