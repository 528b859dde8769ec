/** The screen for asking by a form, with its price and expected error. */
import type { ComponentChildren } from 'preact';
import type { Choices, DomainChoice, Preview } from '../../src/api.ts';
import { statedSettings } from '../../src/sql-question.ts';
import { keepDraft, keptDraft, useDraft } from '../hooks.ts';
import {
  asksInSql,
  draftOf,
  missesData,
  missingInputOf,
  specOf,
  templateNamed,
  TEMPLATES,
  withTemplate,
  type QuestionDraft,
} from './draft.ts';
import { Form } from './fields.tsx';
import { Outlook } from './outlook.tsx';
import { SqlQuestion } from './sql-question.tsx';
import { Card, Heading, LoadedView, Yaml } from '../parts.tsx';
import { Secrecy } from '../secrecy.tsx';
import { defaultNamespace, useApi, type Around } from '../server.ts';
import { openInEditor } from '../sql/draft.ts';

interface TemplateButtonsProps {
  readonly draft: QuestionDraft;
  readonly change: (to: Partial<QuestionDraft>) => void;
}
const TemplateButtons = ({ draft, change }: TemplateButtonsProps): ComponentChildren => (
  <div class="templates screen-only" role="group" aria-label="Template">
    {TEMPLATES.map(({ name, asks }) => (
      <button aria-pressed={name === draft.template} onClick={() => change({ template: name })}>
        <b>{name}</b> <span class="quiet">{asks}</span>
      </button>
    ))}
  </div>
);

interface SqlCardProps {
  readonly sql: NonNullable<Preview['sql']>;
  readonly draft: QuestionDraft;
  readonly namespace: string;
}
const SqlCard = ({ sql, draft, namespace }: SqlCardProps): ComponentChildren => (
  <Card
    title="In SQL"
    beside={
      <button onClick={() => openInEditor({ ...statedSettings(draft), sql: sql.text, namespace })}>
        Open in the editor
      </button>
    }
  >
    <pre>{sql.text}</pre>
    {sql.note && <p class="quiet">{sql.note}</p>}
  </Card>
);

interface ComposerProps extends Around {
  readonly choices: Choices;
  readonly defaultDomain: DomainChoice;
}

const domainNamed = (name: string, { choices, defaultDomain }: ComposerProps): DomainChoice =>
  choices.domains.find((domain) => domain.name === name) ?? defaultDomain;

const REPLACE_QUESTION = 'This replaces what you have entered in the form. Go on?';

const changedDraft = (last: QuestionDraft, to: Partial<QuestionDraft>, props: ComposerProps): QuestionDraft => {
  const { choices, tasks } = props;
  // Another domain has other attributes, so it starts again from its default question.
  if (to.domain)
    return {
      ...draftOf(templateNamed(last.template), domainNamed(to.domain, props), choices),
      namespace: last.namespace,
    };
  // If a Task already has the draft's name, the changed question needs another name. An empty name
  // lets the server choose it.
  const named = tasks.rows.some(({ name }) => name === last.name) ? { ...last, name: '' } : last;
  if (to.template) return withTemplate(named, to.template, domainNamed(last.domain, props), choices);
  return { ...named, ...to, ...(!('fresh' in to) && { isEdited: true }) };
};

/** A count or an average ignores the fields of a Task, so a fault in one that it hides must not stop it. */
const previewed = (draft: QuestionDraft, { minimum }: Choices): QuestionDraft =>
  asksInSql(draft) ? { ...draft, name: '', maxFee: '', quorum: '', minimum: String(minimum) } : draft;

/**
 * Keeps the draft, and has the server preview it. A count or an average is then asked as SQL, and
 * any other template is submitted as a Task.
 */
const Composer = (props: ComposerProps): ComponentChildren => {
  const { choices, defaultDomain, session, tasks } = props;
  const [draft, setDraft] = useDraft('draft', () => draftOf(TEMPLATES[0], defaultDomain, choices));
  const change = (to: Partial<QuestionDraft>): void => {
    const isDeclined = to.domain !== undefined && draft.isEdited && !confirm(REPLACE_QUESTION);
    // A copy is drawn again, which puts the old domain back into its field.
    setDraft((last) => (isDeclined ? { ...last } : changedDraft(last, to, props)));
  };
  const rename = (name: string): void => change({ name });

  const isSql = asksInSql(draft);
  const guess = defaultNamespace({ session, tasks });
  const namespace = draft.namespace.trim() || guess.namespace;
  const domain = domainNamed(draft.domain, props);
  const sent = previewed(draft, choices);
  const preview = useApi(
    'preview',
    { namespace, name: sent.name, maxFee: sent.maxFee, spec: specOf(sent) },
    { delayMs: 60, everyMs: 15_000 },
  );
  const missingInput = missingInputOf(draft);
  const problem = missingInput ? { code: 'ManifestInvalid', message: missingInput } : preview.problem;
  const ready = !preview.pending && (draft.namespace !== '' || guess.isSettled);
  const sql = problem ? undefined : preview.value?.sql;

  const fields = (
    <Form draft={draft} domain={domain} choices={choices} defaults={preview.value?.question ?? {}} change={change} />
  );
  const inSql = sql && <SqlCard sql={sql} draft={draft} namespace={namespace} />;
  return (
    <>
      <TemplateButtons draft={draft} change={change} />
      {isSql ? (
        <SqlQuestion
          {...{ session, tasks, draft, change, problem, fields }}
          sql={sql?.text ?? ''}
          isOutdated={preview.pending}
        >
          {inSql}
        </SqlQuestion>
      ) : (
        <div class="columns">
          <div class="stack">{fields}</div>
          <div class="beside">
            <Card title="What to expect">
              {draft.where.some((condition) => missesData(condition, domain.covered)) && (
                <p class="trouble">
                  The Vaults say that they cover none of these days, so the audience would be empty.
                </p>
              )}
              <LoadedView loaded={problem ? { problem } : preview} doing="Working out the cost">
                {(value) => <Outlook preview={value} usage={draft.usage} {...{ session, tasks, ready, rename }} />}
              </LoadedView>
            </Card>
          </div>
          <div class="stack">
            {inSql}
            {!problem && preview.value && <Yaml text={preview.value.yaml} />}
          </div>
        </div>
      )}
    </>
  );
};

export const openInForm = (draft: QuestionDraft): void => {
  const last = keptDraft<QuestionDraft>('draft');
  const wouldLose = last?.isEdited && JSON.stringify(specOf(last)) !== JSON.stringify(specOf(draft));
  if (wouldLose && !confirm(REPLACE_QUESTION)) return;
  keepDraft('draft', draft);
  location.assign('#/ask');
};

export const FormPage = (around: Around): ComponentChildren => (
  <>
    <Heading title="Ask by a form">
      <Secrecy />
    </Heading>
    <LoadedView
      loaded={useApi('choices', undefined, { version: around.tasks.problem?.code })}
      doing="Reading the catalogue"
    >
      {(choices) =>
        choices.domains[0] ? (
          <Composer {...around} choices={choices} defaultDomain={choices.domains[0]} />
        ) : (
          <p class="card empty">The catalogue has no domain.</p>
        )
      }
    </LoadedView>
  </>
);
