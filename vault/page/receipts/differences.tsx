/** Shows how the stored receipt will differ from what she confirms. */
import { storedFormOf } from '../../src/receipts/stored-form.ts';
import type { ReceiptCorrection, Vocabulary } from '../api.ts';
import { Hint } from '../parts.tsx';
import { form as texts } from '../texts.ts';

export const Differences = ({ typed, vocabulary }: { typed: ReceiptCorrection; vocabulary: Vocabulary }) => {
  const { items, total } = typed;
  const stored = storedFormOf(typed, vocabulary);
  const names = [
    [typed.merchant, stored.merchant],
    [typed.city, stored.city],
    ...items.map(({ name }, i) => [name, stored.items[i]!.name]),
  ];
  const renamed = names.flatMap(([from, to]) =>
    from && to && from.toLowerCase() !== to.toLowerCase() ? [texts.storedAs(from, to)] : [],
  );
  const sum = items.reduce((subtotal, { cents }) => subtotal + cents, 0);
  const differs = items.length > 0 && Number.isSafeInteger(sum - total) && sum !== total;
  const rest = stored.items[items.length];
  return (
    <>
      <Hint>{renamed.length > 0 && texts.renamed(renamed)}</Hint>
      <Hint>{differs && `${texts.differs(sum, total)} ${rest ? texts.rest(rest.cents) : texts.spread}`}</Hint>
    </>
  );
};
