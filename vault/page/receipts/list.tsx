/** A person's receipts, each with its reward. */
import { useState } from 'preact/hooks';
import type { Receipt } from '../api.ts';
import { dayText, moneyText } from '../format.ts';
import { Actions, Button, Card, Facts, Hint, Rows, save } from '../parts.tsx';
import { act } from '../status.tsx';
import { common, receipts as texts } from '../texts.ts';
import type { ReceiptProps } from './adding.tsx';
import { Picture } from './picture.tsx';

const titleOf = ({ name, fields: { merchant, total, date } }: Receipt): string =>
  [merchant?.value, total && moneyText(total.value), date && dayText(date.value)].filter(Boolean).join(', ') || name;

const noteOf = ({ state, reward }: Receipt): string => {
  if (state !== 'kept') return state === 'read' ? texts.unchecked : texts.document;
  return reward.state === 'earned' ? texts.earned(reward.amount!) : reward.message;
};

/** The picture is fetched when the row opens, because the Vault logs and limits each download. */
const Row = ({ visit: { session, reload }, show, receipt }: ReceiptProps & { receipt: Receipt }) => {
  const { document, name, state, fields, picture } = receipt;
  const [file, setFile] = useState<Blob | undefined>(undefined);
  const fetchPicture = async () => {
    const fetched = picture ? undefined : (file ?? (await session.file(`/v1/documents/${document}`)));
    setFile(fetched);
    return fetched;
  };
  const toggled = (event: Event) => {
    if ((event.target as HTMLDetailsElement).open) void act(async () => void (await fetchPicture()));
  };
  const check = async () => show({ name: 'check', receipt, file: await fetchPicture() });
  const remove = async () => {
    if (!confirm(texts.confirmRemoval)) return undefined;
    await session.ask('DELETE', `/v1/receipts/${document}`);
    await reload();
    return texts.removed;
  };
  return (
    <details onToggle={toggled}>
      <summary>
        {titleOf(receipt)}
        <small>{noteOf(receipt)}</small>
      </summary>
      {file && <Picture file={file} />}
      {picture && <Hint>{texts.pictureGone[picture]}</Hint>}
      <Facts
        facts={fields.items.map((item) => ({ label: `${item.quantity} × ${item.name}`, text: moneyText(item.cents) }))}
      />
      <Actions>
        {state !== 'document' && <Button does={check}>{state === 'read' ? texts.checkAndStore : texts.correct}</Button>}
        {file && <Button does={() => save(file, name)}>{texts.download}</Button>}
        <Button does={remove}>{common.remove}</Button>
      </Actions>
    </details>
  );
};

export const ReceiptList = (props: ReceiptProps) => {
  const { receipts, total } = props.visit.receipts!;
  if (total === 0) return null;
  return (
    <Card title={texts.title}>
      <Rows
        label={texts.title}
        items={receipts}
        row={(receipt) => <Row key={receipt.document} {...props} receipt={receipt} />}
      />
      {receipts.length < total && <Hint>{texts.shown(receipts.length, total)}</Hint>}
    </Card>
  );
};
