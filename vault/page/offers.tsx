/** An offer is plain text, because a link or a picture would tell its company who has seen it. */
import type { Reply } from './api.ts';
import { Card, Hint } from './parts.tsx';
import { common, offers as texts } from './texts.ts';

export const Offers = ({ offers }: Reply<'offers'>) => (
  <>
    {offers.map(({ task, submitter, text, code, expires }) => (
      <Card key={task} title={texts.from(common.submitter(submitter))} kind="offer">
        <p class="lead">{text}</p>
        <p class="code">
          {texts.code} <strong>{code}</strong>
        </p>
        <Hint>
          {texts.until(expires)} {texts.warning(common.submitter(submitter))}
        </Hint>
      </Card>
    ))}
  </>
);
