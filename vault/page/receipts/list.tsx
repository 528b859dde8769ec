/** A person's receipts, each with its reward. */
import { useState } from 'preact/hooks';
import type { Receipt } from '../api.ts';
import { dayText, moneyText } from '../format.ts';
import { Actions, Button, Card, Facts, Hint, Rows, save } from '../parts.tsx';
import { act } from '../status.tsx';
import { common, receipts as texts } from '../texts.ts';
import { takesReceipts } from '../visit.ts';
import type { ReceiptProps } from './adding.tsx';
import { Picture } from './picture.tsx';

/** Lists the merchant, total and date, as far as they were read. Falls back on the file's name. */
const titleOf = ({ name, fields: { merchant, total, date } }: Receipt): string => {
  const parts: string[] = [];
  if (merchant?.value) parts.push(merchant.value);
  if (total) parts.push(moneyText(total.value));
  if (date) parts.push(dayText(date.value));
  return parts.join(', ') || name;
};

/** A receipt is `read` until its person checks it, and then `kept`. A `document` is no receipt. */
const noteOf = ({ state, message, reward }: Receipt, isSure: boolean): string => {
  if (state === 'read') return message ? texts.hasTwin : texts.unchecked;
  if (state === 'document') return texts.document;
  return reward.state === 'earned' ? texts.earned(reward.amount!, isSure) : reward.message;
};

interface Props extends ReceiptProps {
  /** False if a missing wallet or stake may cost her a part of a reward. */
  readonly isSure: boolean;
}

/** The picture is fetched when the row opens, because the Vault logs and limits each download. */
const Row = ({ visit, show, isSure, receipt }: Props & { receipt: Receipt }) => {
  const { session, reload } = visit;
  const { document, name, state, fields, picture: whyPictureIsGone } = receipt;
  const [file, setFile] = useState<Blob | undefined>(undefined);
  const fetchPicture = async (): Promise<Blob | undefined> => {
    if (whyPictureIsGone) {
      setFile(undefined);
      return undefined;
    }
    const fetched = file ?? (await session.file(`/v1/documents/${document}`));
    setFile(fetched);
    return fetched;
  };
  const fetchIfOpened = (event: Event): void => {
    if (!(event.target as HTMLDetailsElement).open) return;
    void act(async () => {
      await fetchPicture();
    });
  };
  const check = async () => show({ name: 'check', receipt, file: await fetchPicture() });
  const remove = async () => {
    if (!confirm(texts.confirmRemoval)) return undefined;
    await session.ask('DELETE', `/v1/receipts/${document}`);
    await reload();
    return texts.removed;
  };
  return (
    <details onToggle={fetchIfOpened}>
      <summary>
        {titleOf(receipt)}
        <small>{noteOf(receipt, isSure)}</small>
      </summary>
      {file && <Picture file={file} />}
      {whyPictureIsGone && <Hint>{texts.pictureGone[whyPictureIsGone]}</Hint>}
      <Facts
        facts={fields.items.map((item) => ({ label: `${item.quantity} × ${item.name}`, text: moneyText(item.cents) }))}
      />
      {receipt.reward.amount !== undefined && <Hint>{texts.exactReward(receipt.reward.amount)}</Hint>}
      <Actions>
        {state === 'read' && takesReceipts(visit) && <Button does={check}>{texts.checkAndStore}</Button>}
        {state === 'kept' && <Button does={check}>{texts.correct}</Button>}
        {file && <Button does={() => save(file, name)}>{texts.download}</Button>}
        <Button does={remove}>{common.remove}</Button>
      </Actions>
    </details>
  );
};

export const ReceiptList = (props: Props) => {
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
