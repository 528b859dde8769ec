/**
 * A model of the SQL screen, and steps that act on both the model and a browser. The model knows each browser's
 * question and the saved files. The price that it expects is the server's quote of that question.
 */
import type { Page } from 'playwright-core';
import { expect } from 'vitest';
import type { SavedQuestions, SqlApi } from '@scs/console/internal/api-sql.ts';
import { activate } from '../browser/activate.ts';
import { button, card, go, link, write } from './rig.ts';

const PEOPLE = 'SELECT count(DISTINCT subject) AS people FROM retail.purchase';
export const TEXTS = [PEOPLE, `${PEOPLE} WHERE product_group = 'coffee'`] as const;
const STARTER = { kind: 'overlap', asks: 'whom others know', sql: `${PEOPLE} WHERE product_group = 'tea'` };

interface Question {
  readonly sql: string;
  readonly usage: string;
  readonly vaults: string;
  readonly kind: string;
}
export const plain = (sql: string): Question => ({ sql, usage: 'analytics', vaults: '', kind: '' });
const isSame = (a: Question, b: Question | undefined): boolean => JSON.stringify(a) === JSON.stringify(b);
const usualUsage = (kind: string): string => (kind === 'predictor' ? 'training' : 'analytics');

/** `agrees` is the user's reply, if the page asks before it replaces something. */
export type Step =
  | { readonly does: 'type' | 'kind' | 'usage' | 'vaults'; readonly value: string }
  | { readonly does: 'open' | 'save'; readonly name: string; readonly agrees: boolean }
  | { readonly does: 'starter'; readonly agrees: boolean }
  | { readonly does: 'ask' | 'undo' | 'reload' | 'back' };

const callApi = async <T>(name: string, input: object): Promise<{ readonly value?: T }> => {
  const { origin, hash } = new URL(link);
  const headers = { origin, authorization: hash.replace('#token=', 'Bearer ') };
  const response = await fetch(`${origin}/api/${name}`, { method: 'POST', headers, body: JSON.stringify(input) });
  return (await response.json()) as { value?: T };
};

const estimateOf = async ({ kind, ...question }: Question) => {
  const settings = { namespace: 'roastery', budget: '', within: '', quorum: '', fresh: false };
  const { value } = await callApi<ReturnType<SqlApi['quote']>>('quote', {
    ...question,
    ...settings,
    ...(kind && { fit: { kind } }),
  });
  return value && 'estimate' in value ? value.estimate : undefined;
};

const buttonFor = async (question: Question): Promise<string> => {
  const estimate = await estimateOf(question);
  const purpose = question.usage === 'analytics' ? '' : `, for ${question.usage}`;
  if (!estimate) return `Ask${purpose}`;
  return `${estimate.stored ? 'Show the stored answer' : `Ask for at most ${estimate.price} SYM`}${purpose}`;
};

export class ModelledBrowser {
  readonly #page: Page;
  readonly #files: Map<string, Question>;
  #question = plain('');
  /** The question as it was opened or saved. */
  #kept = plain('');
  #name = '';
  #answered: Question | undefined;
  #agrees = true;
  #confirmations = { expected: 0, seen: 0 };
  /** A price is renewed only now and then, so another browser's payment need not show at once. */
  #lastButton: { readonly question: Question; readonly text: string } | undefined;

  /** All browsers share `files`. */
  constructor(page: Page, files: Map<string, Question>) {
    this.#page = page;
    this.#files = files;
    page.on('dialog', (dialog) => {
      this.#confirmations.seen++;
      void (this.#agrees ? dialog.accept() : dialog.dismiss());
    });
  }

  async start(): Promise<void> {
    // These Vaults match nobody, so they would refuse a real starter.
    await this.#page.route('**/api/joins', (route) => route.fulfill({ json: { value: [STARTER] } }));
    await go('sql', this.#page);
    this.#question = this.#kept = plain(await this.#text());
  }

  async #text(): Promise<string> {
    await this.#page.getByRole('textbox', { name: 'SQL' }).waitFor();
    return (await this.#page.locator('.cm-line').allTextContents()).join('\n');
  }

  #field(label: string) {
    return this.#page.locator('label.field', { hasText: new RegExp(`^${label}`) }).locator('input, select');
  }

  async #set(label: string, value: string): Promise<void> {
    const field = this.#field(label);
    if (!(await field.isVisible())) await activate(this.#page.locator('summary', { hasText: 'Budget, accuracy' }));
    await (label === 'Vaults' ? field.fill(value) : field.selectOption(value));
  }

  #change(to: Partial<Question>): void {
    this.#question = { ...this.#question, ...to };
  }

  /** Whether a replacement happens. The page must ask if it would lose something. */
  #replaces(losesWork: boolean, agrees: boolean): boolean {
    this.#agrees = agrees;
    if (losesWork) this.#confirmations.expected++;
    return agrees || !losesWork;
  }

  #open(question: Question, name: string, agrees: boolean): void {
    const losesWork = !isSame(this.#question, this.#kept) && !isSame(this.#question, question);
    if (!this.#replaces(losesWork, agrees)) return;
    this.#question = this.#kept = question;
    this.#name = name;
  }

  async #save(name: string, agrees: boolean): Promise<void> {
    const old = this.#files.get(name);
    if (this.#replaces(old !== undefined && !isSame(this.#question, old), agrees)) {
      this.#files.set(name, (this.#kept = this.#question));
      this.#name = name;
    }
    await this.#page.getByLabel('Name of the question').fill(name);
    await Promise.all([this.#page.waitForResponse('**/api/save'), activate(button(/^Saved?$/, this.#page))]);
  }

  async #ask(): Promise<void> {
    const estimate = await estimateOf(this.#question);
    if (!estimate || estimate.obstacle) return;
    await Promise.all([this.#page.waitForResponse('**/api/ask'), activate(this.#page.locator('button.primary'))]);
    this.#answered = this.#question;
    this.#lastButton = undefined;
    await this.#page.waitForResponse(
      async (one) => one.url().endsWith('/asking') && /"outcome"/.test(await one.text()),
    );
  }

  async take(step: Step): Promise<void> {
    const page = this.#page;
    switch (step.does) {
      case 'type':
        this.#change({ sql: step.value });
        return write(step.value, page);
      case 'undo':
        await page.getByRole('textbox', { name: 'SQL' }).press('Control+z');
        return this.#change({ sql: await this.#text() });
      case 'kind': {
        const { usage, kind } = this.#question;
        this.#change({ kind: step.value, usage: usage === usualUsage(kind) ? usualUsage(step.value) : usage });
        return this.#set('Answer with', step.value);
      }
      case 'usage':
        this.#change({ usage: step.value });
        return this.#set('Purpose', step.value);
      case 'vaults':
        this.#change({ vaults: step.value });
        return this.#set('Vaults', step.value);
      case 'starter':
        this.#open(plain(STARTER.sql), '', step.agrees);
        return activate(button(/^Overlap/, page));
      case 'open': {
        const file = this.#files.get(step.name);
        if (!file) return;
        this.#open(file, step.name, step.agrees);
        return activate(button(new RegExp(`^${step.name}$`), page));
      }
      case 'save':
        return this.#save(step.name, step.agrees);
      case 'ask':
        return this.#ask();
      case 'reload':
        return void (await page.reload());
      case 'back':
        await go('tasks', page);
        await page.getByRole('heading', { name: 'Questions', level: 1 }).waitFor();
        return void (await page.goBack());
    }
  }

  async shown() {
    const saved = card('Saved questions', this.#page);
    const { value } = await callApi<SavedQuestions>('saved', {});
    const text = await this.#page.locator('button.primary').innerText();
    this.#lastButton = { question: this.#question, text };
    return {
      question: {
        sql: await this.#text(),
        usage: await this.#field('Purpose').inputValue(),
        vaults: await this.#field('Vaults').inputValue(),
        kind: await this.#field('Answer with').inputValue(),
      },
      button: text,
      answer: /^Answered|before your changes/.exec(await this.#page.locator('.outcome').innerText())?.[0],
      listed: await saved.locator('button.entry:not(.quiet)').allInnerTexts(),
      opened: await saved.locator('[aria-current=true]').allInnerTexts(),
      files: value?.questions.map(({ sql }) => sql.trim()),
      confirmations: this.#confirmations.seen,
    };
  }

  /** All that `shown` must return, once the page has caught up. */
  async expected() {
    const question = this.#question;
    const names = [...this.#files.keys()].toSorted();
    const earlier = isSame(question, this.#lastButton?.question) ? [this.#lastButton!.text] : [];
    return {
      question,
      button: expect.toBeOneOf([await buttonFor(question), ...earlier]),
      answer: this.#answered && (isSame(question, this.#answered) ? 'Answered' : 'before your changes'),
      listed: names,
      opened: this.#name ? [this.#name] : [],
      files: names.map((name) => this.#files.get(name)!.sql),
      confirmations: this.#confirmations.expected,
    };
  }
}
