/** The SQL editor. CodeMirror is large, so this module is loaded separately. */
import { acceptCompletion, autocompletion, type CompletionSource } from '@codemirror/autocomplete';
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { PostgreSQL } from '@codemirror/lang-sql';
import { bracketMatching, HighlightStyle, syntaxHighlighting } from '@codemirror/language';
import { setDiagnostics } from '@codemirror/lint';
import { EditorView, keymap, lineNumbers } from '@codemirror/view';
import { tags } from '@lezer/highlight';
import type { SqlRefusal, TableView } from '../../src/api-sql.ts';
import { endOfToken, suggestionsAt } from './completion.ts';

export interface EditorOptions {
  readonly text: string;
  readonly tables: () => readonly TableView[];
  readonly onChange: (text: string) => void;
  readonly onAsk: () => void;
}
export interface SqlEditor {
  /** Replaces the whole text, in a way that can be undone. */
  readonly replace: (text: string) => void;
  readonly insert: (word: string) => void;
  readonly mark: (refusal: SqlRefusal | undefined) => void;
  readonly goTo: (position: number) => void;
  readonly destroy: () => void;
}

const highlighting = HighlightStyle.define([
  { tag: tags.keyword, color: 'var(--accent)' },
  { tag: tags.string, color: 'light-dark(#11683c, #74dba6)' },
  { tag: [tags.number, tags.bool, tags.null], color: 'light-dark(#9a4a00, #f5b270)' },
  { tag: tags.comment, color: 'var(--quiet)', fontStyle: 'italic' },
]);
const theme = EditorView.theme({
  '&': { border: '1px solid var(--edge)', borderRadius: '8px', fontSize: '0.875rem' },
  '&.cm-focused': { outline: '2px solid var(--accent)', outlineOffset: '-1px' },
  '.cm-scroller': { fontFamily: 'ui-monospace, monospace', lineHeight: '1.6', maxHeight: '26rem', borderRadius: '8px' },
  '.cm-content, .cm-gutter': { minHeight: '8.5rem' },
  '.cm-content': { padding: '0.6rem 0.3rem', caretColor: 'var(--ink)' },
  '.cm-gutters': { border: 'none', background: 'var(--ground)', color: 'var(--quiet)' },
  '.cm-lineNumbers .cm-gutterElement': { padding: '0 0.5rem 0 0.7rem' },
  '.cm-lintRange-error': {
    background: 'light-dark(#fde8e8, #44201f)',
    textDecoration: 'underline wavy light-dark(#ad2020, #ffa39e)',
  },
  '.cm-tooltip': {
    maxWidth: 'min(28rem, 90vw)',
    border: '1px solid var(--line)',
    borderRadius: '8px',
    background: 'var(--card)',
    boxShadow: '0 6px 24px #0003',
  },
  '.cm-tooltip.cm-tooltip-autocomplete > ul': {
    fontFamily: 'ui-monospace, monospace',
    maxHeight: '14rem',
    borderRadius: '8px',
  },
  '.cm-tooltip.cm-tooltip-autocomplete > ul > li': { padding: '0.3rem 0.7rem' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul > li[aria-selected]': { background: 'var(--tint)', color: 'var(--accent)' },
  '.cm-completionDetail': { marginLeft: '1em', color: 'var(--quiet)', fontStyle: 'normal' },
  '.cm-completionMatchedText': { fontWeight: '700', textDecoration: 'none' },
});

/**
 * Replaces a selection with typed text. Chromium would copy the colour of the selected text into a
 * style, which the CSP refuses.
 */
const typingOverSelection = EditorView.domEventHandlers({
  beforeinput: ({ inputType, data }, view) => {
    if (inputType !== 'insertText' || data === null || view.state.selection.main.empty) return false;
    view.dispatch(view.state.replaceSelection(data), { userEvent: 'input.type', scrollIntoView: true });
    return true;
  },
});

export const mountEditor = (host: HTMLElement, { text, tables, onChange, onAsk }: EditorOptions): SqlEditor => {
  const suggest: CompletionSource = ({ state, pos, explicit }) =>
    suggestionsAt(state.doc.toString(), pos, tables(), explicit) ?? null;
  const ask = (): boolean => {
    onAsk();
    return true;
  };
  // In a shadow root, CodeMirror adopts its style sheet. The CSP would refuse a style element.
  const root = host.attachShadow({ mode: 'open' });
  const view = new EditorView({
    root,
    parent: root,
    doc: text,
    extensions: [
      PostgreSQL.language,
      syntaxHighlighting(highlighting),
      theme,
      lineNumbers(),
      history(),
      bracketMatching(),
      autocompletion({ override: [suggest], icons: false, maxRenderedOptions: 50 }),
      keymap.of([
        { key: 'Mod-Enter', run: ask },
        { key: 'Tab', run: acceptCompletion },
        ...defaultKeymap,
        ...historyKeymap,
      ]),
      typingOverSelection,
      EditorView.lineWrapping,
      EditorView.contentAttributes.of({ 'aria-label': 'SQL', tabindex: '0' }),
      EditorView.updateListener.of(({ docChanged, state }) => docChanged && onChange(state.doc.toString())),
    ],
  });
  return {
    replace: (insert) => view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert } }),
    insert: (word) => {
      const { from } = view.state.selection.main;
      const needsSpace = /[\w'"]/.test(view.state.sliceDoc(Math.max(0, from - 1), from));
      view.dispatch(view.state.replaceSelection(needsSpace ? ` ${word}` : word));
      view.focus();
    },
    mark: (refusal) => {
      const content = view.state.doc.toString();
      const marks = (refusal ? [refusal] : []).map(({ position, message }) => {
        // A refusal at the end of the text marks the last character, so that the mark is visible.
        const from = Math.max(0, Math.min(position, content.trimEnd().length - 1));
        return { from, to: endOfToken(content, from), severity: 'error', message } as const;
      });
      view.dispatch(setDiagnostics(view.state, marks));
    },
    goTo: (position) => {
      view.dispatch({ selection: { anchor: Math.min(position, view.state.doc.length) }, scrollIntoView: true });
      view.focus();
    },
    destroy: () => view.destroy(),
  };
};
