/** Shows a problem, the features that still work, and the matching runbook. */
import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ApiProblem } from '../src/api.ts';
import { titleOfProblem } from '../src/plain-words.ts';

const WITHOUT_CLUSTER = 'Submitted tasks are not lost. With --genesis you can still see what a question would cost.';
const WITHOUT_CHAIN =
  'Asking, watching and results still work, and so does each check of a proof but the one on the chain.';
export const NOT_LOADED = 'This part of the page did not arrive. Reload the page.';
const STILL_WORKS: Readonly<Record<string, string>> = {
  ClusterUnreachable: `The console keeps trying. ${WITHOUT_CLUSTER}`,
  KubeconfigMissing: WITHOUT_CLUSTER,
  CertificateExpired: `The console takes up a renewed one by itself. ${WITHOUT_CLUSTER}`,
  SignedOut: WITHOUT_CLUSTER,
  Forbidden: 'Whatever your rights allow still works.',
  ResultKeyElsewhere: 'The timeline and the proof need no key.',
  KeysMissing: 'You can still estimate questions, watch tasks and check proofs.',
  ChainUnreachable: WITHOUT_CHAIN,
  ChainUrlMissing: WITHOUT_CHAIN,
  ConsoleAway: 'Submitted tasks go on. This page shows what it saw last.',
};
/** These messages say all, so a runbook would add only their code. */
const SELF_EXPLAINING = ['DecisionStale', 'FilterUnknown', 'RequestInvalid'];

export const ProblemNotice = ({ problem }: { readonly problem: ApiProblem | undefined }): ComponentChildren => {
  if (!problem) return null;
  const stillWorks = STILL_WORKS[problem.code];
  return (
    <div class="trouble" role="alert">
      <strong>{titleOfProblem(problem.code) ?? 'This did not work'}</strong>
      <p>{problem.message}</p>
      {stillWorks && <p class="quiet">{stillWorks}</p>}
      {!SELF_EXPLAINING.includes(problem.code) && (
        <Runbook reason={problem.code === 'ChainUnreachable' ? 'ChainAway' : problem.code} />
      )}
    </div>
  );
};

const runbooks = fetch('/runbooks.json')
  .then(async (response) => new Map((await response.json()) as [string, string][]))
  .catch(() => undefined);

/** An indented block, a table or a code fence. */
const PREFORMATTED = /^( {4}|\||```)/;
const CODE_OR_BOLD = /(`[^`]+`|\*\*[^*]+\*\*)/;
/** An empty line, or the line break before an item of a list. */
const BLOCK_BREAK = /\n\n|\n(?=- |\d\. )/;

const codeOrBold = (piece: string): ComponentChildren =>
  piece.startsWith('`') ? <code>{piece.slice(1, -1)}</code> : <b>{piece.slice(2, -2)}</b>;

/** Renders the subset of Markdown that the runbooks use. */
const Block = ({ text }: { readonly text: string }): ComponentChildren => {
  if (PREFORMATTED.test(text)) return <pre>{text}</pre>;
  // Splitting keeps the captured separators, so each odd piece is code or bold.
  const pieces = text.split(CODE_OR_BOLD);
  return <p>{pieces.map((piece, i) => (i % 2 === 1 ? codeOrBold(piece) : piece))}</p>;
};

export const Runbook = ({ reason = '' }: { readonly reason: string | undefined }): ComponentChildren => {
  const [text, setText] = useState<string>();
  useEffect(() => void runbooks.then((byReason) => setText(byReason?.get(reason))), [reason]);
  return text === undefined ? null : (
    <details class="runbook">
      <summary>What this means</summary>
      {text.split(BLOCK_BREAK).map((block) => (
        <Block text={block} />
      ))}
      <p class="quiet">
        For a search or a bug report, the code is <code>{reason}</code>.
      </p>
    </details>
  );
};
