/** The reading of a receipt as a form, which marks each field that the reader is unsure of. */
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Fields, ReceiptCorrection, Vocabulary } from '../api.ts';
import { centsOf, dayText, MONEY_PATTERN, moneyText } from '../format.ts';
import { useUnsavedWork } from '../navigation.ts';
import { Actions, Button, Details, Facts, Form } from '../parts.tsx';
import type { Outcome } from '../status.tsx';
import { form as texts } from '../texts.ts';
import { Differences } from './differences.tsx';

/** The least confidence that needs no check, as the protocol's `RELIABLE_CONFIDENCE`. */
const SURE = 80;
const INPUTS = {
  text: { maxLength: 200 },
  name: { maxLength: 200, required: true, pattern: String.raw`.*\S.*`, title: texts.item },
  date: { type: 'date', min: '1970-01-01', required: true },
  count: { type: 'number', min: 1, required: true },
  money: { required: true, inputMode: 'decimal', pattern: MONEY_PATTERN, title: texts.amount },
} as const;

/** A value that the person has typed has no confidence. */
interface Entry {
  readonly value: string;
  readonly confidence?: number;
}
type Line = Readonly<Record<'name' | 'quantity' | 'price', Entry>>;
const EMPTY: Entry = { value: '' };
const MISSING: Entry = { value: '', confidence: 0 };
const NEW_LINE: Line = { name: EMPTY, quantity: { value: '1' }, price: EMPTY };

const draftOf = ({ merchant, date, total, city, items }: Fields) => ({
  merchant: merchant ?? MISSING,
  date: date ?? MISSING,
  total: total ? { ...total, value: moneyText(total.value) } : MISSING,
  city: city ?? EMPTY,
  lines: items.map(({ name, quantity, cents, confidence }): Line => ({
    name: { value: name, confidence },
    quantity: { value: String(quantity) },
    price: { value: moneyText(cents) },
  })),
});

/** Pasted text may have tabs, which the Vault refuses. */
const nameOf = ({ value }: Entry): string => value.replaceAll(/\p{Cc}/gu, ' ').trim();
/** East of Greenwich, a receipt may carry tomorrow's UTC date. */
const lastDayAt = (now: number): string => new Date(now + 86_400_000).toISOString().slice(0, 10);

const correctionOf = ({ merchant, date, total, city, lines }: ReturnType<typeof draftOf>): ReceiptCorrection => ({
  merchant: nameOf(merchant) || undefined,
  city: nameOf(city) || undefined,
  date: date.value,
  total: centsOf(total.value),
  items: lines.map(({ name, quantity, price }) => ({
    name: nameOf(name),
    quantity: Number(quantity.value),
    cents: centsOf(price.value),
  })),
});

const Field = ({
  label,
  kind,
  entry,
  set,
  max,
}: {
  label: string;
  kind: keyof typeof INPUTS;
  entry: Entry;
  set: (entry: Entry) => void;
  max?: string | undefined;
}) => {
  const id = useId();
  const { value, confidence = SURE } = entry;
  return (
    <div class={confidence < SURE ? 'field doubt' : 'field'}>
      <div class="spread">
        <label for={id}>{label}</label>
        <small id={`${id}-note`}>{confidence < SURE && (confidence === 0 ? texts.notFound : texts.doubtful)}</small>
      </div>
      <input
        {...INPUTS[kind]}
        id={id}
        max={max}
        value={value}
        autocomplete="off"
        aria-describedby={`${id}-note`}
        onInput={(event: Event) => set({ value: (event.target as HTMLInputElement).value })}
      />
    </div>
  );
};

const Item = ({ line, set, remove }: { line: Line; set: (line: Line) => void; remove: () => void }) => (
  <div class="item" role="group" aria-label={line.name.value || texts.newLine}>
    <Field label={texts.item} kind="name" entry={line.name} set={(name) => set({ ...line, name })} />
    <Field label={texts.quantity} kind="count" entry={line.quantity} set={(quantity) => set({ ...line, quantity })} />
    <Field label={texts.price} kind="money" entry={line.price} set={(price) => set({ ...line, price })} />
    <button type="button" aria-label={texts.removeLine} onClick={remove}>
      ✕
    </button>
  </div>
);

interface Props {
  readonly fields: Fields;
  readonly vocabulary: Vocabulary;
  /** Unix time in milliseconds. */
  readonly now: number;
  readonly store: (correction: ReceiptCorrection) => Outcome;
  readonly leave: () => Outcome;
}

const AllFields = ({ fields, vocabulary, now, store, leave }: Props) => {
  const [draft, setDraft] = useState(() => draftOf(fields));
  const typed = correctionOf(draft);
  useUnsavedWork(JSON.stringify(typed) !== JSON.stringify(correctionOf(draftOf(fields))));
  const addButton = useRef<HTMLButtonElement>(null);
  const setLines = (lines: Line[]) => setDraft({ ...draft, lines });
  const remove = (index: number) => {
    setLines(draft.lines.toSpliced(index, 1));
    addButton.current!.focus();
  };
  const field = (name: 'merchant' | 'city' | 'date' | 'total', kind: keyof typeof INPUTS, max?: string) => (
    <Field
      max={max}
      label={texts[name]}
      kind={kind}
      entry={draft[name]}
      set={(entry) => setDraft({ ...draft, [name]: entry })}
    />
  );
  return (
    <Form label={texts.name} does={() => store(typed)}>
      <div class="pairs">
        {field('merchant', 'text')}
        {field('date', 'date', lastDayAt(now))}
        {field('total', 'money')}
        {field('city', 'text')}
      </div>
      {draft.lines.map((line, i) => (
        <Item line={line} set={(changed) => setLines(draft.lines.with(i, changed))} remove={() => remove(i)} />
      ))}
      <button ref={addButton} type="button" onClick={() => setLines([...draft.lines, NEW_LINE])}>
        {texts.addLine}
      </button>
      <Differences typed={typed} vocabulary={vocabulary} />
      <Actions>
        <button class="primary">{texts.store}</button>
        <Button does={leave}>{texts.later}</Button>
      </Actions>
    </Form>
  );
};

const isReadWell = ({ fields: { merchant, date, total }, now }: Props): boolean =>
  [merchant, date, total].every((field) => field !== undefined && field.confidence >= SURE) &&
  date!.value <= lastDayAt(now);

/** A receipt that was read well takes one tap. */
export const ReceiptForm = ({ isCorrection, ...props }: Props & { isCorrection: boolean }) => {
  const { fields, vocabulary, store, leave } = props;
  const [isEditing, setEditing] = useState(isCorrection || !isReadWell(props));
  // The button that had the focus is gone.
  useLayoutEffect(() => document.querySelector('h2')?.focus(), [isEditing]);
  if (isEditing) return <AllFields {...props} />;
  const correction = correctionOf(draftOf(fields));
  const facts = [
    { label: texts.merchant, text: [correction.merchant, correction.city].filter(Boolean).join(', ') },
    { label: texts.date, text: dayText(correction.date) },
    { label: texts.total, text: moneyText(correction.total) },
  ];
  const lines = fields.items.map(({ name, quantity, cents, confidence }) => ({
    label: `${quantity} × ${name}${confidence < SURE ? ` (${texts.doubtful})` : ''}`,
    text: moneyText(cents),
  }));
  const doubtful = fields.items.filter(({ confidence }) => confidence < SURE);
  return (
    <>
      <Facts facts={facts} />
      {lines.length > 0 && (
        <Details line={texts.lines(lines.length, doubtful.length)}>
          <Facts facts={lines} />
        </Details>
      )}
      <Differences typed={correction} vocabulary={vocabulary} />
      <Actions>
        <Button kind="primary" does={() => store(correction)}>
          {texts.store}
        </Button>
        <Button does={() => setEditing(true)}>{texts.edit}</Button>
        <Button does={leave}>{texts.later}</Button>
      </Actions>
    </>
  );
};
