/**
 * An import reports its progress in lines. More people see a Vault's log than its owner, so the log
 * gets only the lines that are marked for it, and no count of rows or people.
 */
export interface LineFacts {
  /** `true` lets a log have the line as it is. A text takes the line's place there. */
  readonly logged?: true | string;
  /** The step of the work that begins with this line, counted from 0. */
  readonly step?: number;
}
export type Progress = (line: string, facts?: LineFacts) => void;
export const LOGGED: LineFacts = { logged: true };

export const prefixed =
  (prefix: string, progress: Progress): Progress =>
  (line, facts) =>
    progress(prefix + line, typeof facts?.logged === 'string' ? { ...facts, logged: prefix + facts.logged } : facts);

/** A sentence as the owner sees it, and as a log may keep it. */
export interface Sentence {
  readonly text: string;
  readonly logged: string;
}
export type SentencePart = string | number | bigint | Sentence;
export const ownerOnly = (text: string): Sentence => ({ text, logged: '' });

/** A template tag. The log's form lacks each number, with the space that follows it. */
export const sentence = (words: TemplateStringsArray, ...parts: readonly SentencePart[]): Sentence => {
  let text = words[0]!;
  let logged = text;
  for (const [i, part] of parts.entries()) {
    const after = words[i + 1]!;
    text += `${typeof part === 'object' ? part.text : part}${after}`;
    if (typeof part === 'object') logged += part.logged + after;
    else logged += typeof part === 'string' ? part + after : after.trimStart();
  }
  return { text, logged };
};
export const saySentence = (progress: Progress, { text, logged }: Sentence): void => progress(text, { logged });
