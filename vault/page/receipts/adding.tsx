/** A receipt is photographed, read, corrected and stored. */
import { useState } from 'preact/hooks';
import type { Receipt, ReceiptCorrection } from '../api.ts';
import { mayLeave, useLayer } from '../navigation.ts';
import { Actions, Button, Card, Dialog, FileButton, Hint } from '../parts.tsx';
import { codeOf } from '../session/session.ts';
import { messageOf } from '../status.tsx';
import { common, receipts as texts } from '../texts.ts';
import type { Visit } from '../visit.ts';
import { ReceiptForm } from './form.tsx';
import { fileToSend, Picture } from './picture.tsx';

export type ReceiptStep =
  | { readonly name: 'reading'; readonly file: File }
  | { readonly name: 'notRead'; readonly file: File; readonly mayRetry: boolean }
  | { readonly name: 'check'; readonly file: Blob | undefined; readonly receipt: Receipt };
export interface ReceiptProps {
  readonly visit: Visit;
  /** Shows a step in place of the home screen, or returns there. */
  readonly show: (step: ReceiptStep | undefined) => void;
}

/** After these refusals no retry is offered, because the same picture would be refused again. */
const FINAL = new Set<unknown>(['PictureUnreadable', 'BodyTooLarge', 'ConsentMissing']);
/** She went back while these were being read. They wait in her list, and don't take her screen. */
const left = new WeakSet<File>();

/**
 * Uploads a picture for the Vault to read, and returns the text for the status line. A receipt in
 * the state `read` waits for the person's check. In the state `kept`, she has stored it before.
 */
const read = async ({ visit, show }: ReceiptProps, file: File) => {
  show({ name: 'reading', file });
  const path = `/v1/receipts?name=${encodeURIComponent(file.name.slice(-100).toWellFormed())}`;
  const receipt = await visit.session.ask<Receipt>('POST', path, file).catch((error: unknown) => {
    // The picture stays, so that a lost connection costs no second photo.
    if (!left.has(file)) show({ name: 'notRead', file, mayRetry: !FINAL.has(codeOf(error)) });
    throw error;
  });
  if (left.has(file)) await visit.reload();
  else if (receipt.state === 'read') show({ name: 'check', file, receipt });
  else await close({ visit, show });
  if (receipt.state === 'kept') return texts.storedBefore;
  return receipt.state === 'document' ? receipt.message : undefined;
};

const close = async ({ visit, show }: ReceiptProps): Promise<void> => {
  await visit.reload();
  show(undefined);
};

export const AddReceipt = (props: ReceiptProps) => {
  const { maxBytes, pictureDays } = props.visit.session.service.receipts!;
  const add = async (file: File) => read(props, await fileToSend(file, maxBytes));
  return (
    <Card title={texts.add}>
      <Actions>
        <FileButton kind="primary" accept="image/*" capture="environment" onFile={add}>
          {texts.take}
        </FileButton>
        <FileButton accept="image/*,application/pdf" onFile={add}>
          {texts.choose}
        </FileButton>
      </Actions>
      <Hint>
        {texts.advice} {pictureDays !== undefined && texts.pictureDays(pictureDays)}
      </Hint>
    </Card>
  );
};

/** The form of a receipt, and the question whether it repeats one that is stored. */
const Check = ({ receipt, ...props }: ReceiptProps & { receipt: Receipt }) => {
  const { session, words } = props.visit;
  const { document, state, fields, message } = receipt;
  const path = `/v1/receipts/${document}`;
  const [twin, setTwin] = useState<{ message: string; correction: ReceiptCorrection } | undefined>(undefined);
  const send = async (correction: ReceiptCorrection) => {
    const { reward } = await session.ask<Receipt>('PUT', path, correction);
    await close(props);
    return texts.stored(reward.message);
  };
  /** Asks before she undoes what another device has stored since this form opened. */
  const mayReplace = async (): Promise<boolean> => {
    const present = (await session.get('receipts')).receipts.find((listed) => listed.document === document);
    return !present || JSON.stringify(present.fields) === JSON.stringify(fields) || confirm(texts.confirmReplacing);
  };
  const store = async (correction: ReceiptCorrection) => {
    if (!(await mayReplace())) return undefined;
    return send(correction).catch((error: unknown) => {
      if (codeOf(error) !== 'ReceiptKnown') throw error;
      setTwin({ message: messageOf(error), correction });
    });
  };
  const discard = async (correction: ReceiptCorrection) => {
    // A removed receipt keeps its reward, so the Vault must first learn that this one is a copy.
    if (state === 'kept') await session.ask('PUT', path, { ...correction, isAnotherPurchase: true });
    await session.ask('DELETE', path);
    await close(props);
    return texts.storedOnce;
  };
  return (
    <>
      {message && <p class="warning">{message}</p>}
      <ReceiptForm
        fields={fields}
        vocabulary={words.vocabulary!}
        now={session.now()}
        isCorrection={state === 'kept'}
        store={store}
        leave={() => (mayLeave() ? close(props) : undefined)}
      />
      {twin && (
        <Dialog title={texts.twinQuestion} onClose={() => setTwin(undefined)}>
          <p>{twin.message}</p>
          <Hint>{texts.twinChoices(session.hasRewards)}</Hint>
          <Actions>
            <Button kind="primary" does={() => discard(twin.correction)}>
              {texts.same}
            </Button>
            <Button does={() => send({ ...twin.correction, isAnotherPurchase: true })}>{texts.another}</Button>
            <Button kind="quiet" does={() => setTwin(undefined)}>
              {common.cancel}
            </Button>
          </Actions>
        </Dialog>
      )}
    </>
  );
};

export const OpenReceipt = ({ step, ...props }: ReceiptProps & { step: ReceiptStep }) => {
  useLayer(() => {
    if (!mayLeave()) return false;
    if (step.name === 'reading') left.add(step.file);
    props.show(undefined);
    void props.visit.reload();
    return true;
  });
  return (
    <Card title={texts[step.name]}>
      {step.file && <Picture file={step.file} />}
      {step.name === 'reading' && <progress aria-label={texts.reading} />}
      {step.name === 'notRead' && (
        <Actions>
          {step.mayRetry && (
            <Button kind="primary" does={() => read(props, step.file)}>
              {common.tryAgain}
            </Button>
          )}
          <Button does={() => close(props)}>{common.back}</Button>
        </Actions>
      )}
      {step.name === 'check' && <Check {...props} receipt={step.receipt} />}
    </Card>
  );
};
