/** Reads the lines of text in a file, whatever the orientation of its pages. */
import { findBoxes } from './boxes.ts';
import type { Models } from './models.ts';
import { pagesOf } from './pages.ts';
import { resampleBox, sumOf, type Box, type Picture } from './picture.ts';
import { Unreadable } from './unreadable.ts';

export interface TextLine extends Box {
  readonly text: string;
  /** From 0 to 1. */
  readonly confidence: number;
}

/** The height and maximum width of a line as input to the networks, in pixels. */
const LINE_HEIGHT = 48;
const MAX_LINE_WIDTH = 3200;
/**
 * Limits the total length of a file's lines, each measured in its own height. This bounds the work.
 * A typical receipt has 300.
 */
const MAX_TEXT = 15_000;
const lengthOf = (box: Box): number => Math.max(1, box.width / box.height);

/** Takes the most likely character of each step and drops repeats (greedy CTC decoding). */
const decodeCtc = (scores: Float32Array, alphabet: readonly string[]): Pick<TextLine, 'text' | 'confidence'> => {
  let text = '';
  let sum = 0;
  let count = 0;
  let last = 0;
  for (let start = 0; start < scores.length; start += alphabet.length) {
    // A probability above 0.5 must be the highest, so the search stops there. 0 is the blank.
    let best = 0;
    for (let i = 1; i < alphabet.length && scores[start + best]! <= 0.5; i++)
      if (scores[start + i]! > scores[start + best]!) best = i;
    if (best !== 0 && best !== last)
      [text, sum, count] = [text + alphabet[best]!, sum + scores[start + best]!, count + 1];
    last = best;
  }
  return { text: text.normalize('NFKC').trim(), confidence: count === 0 ? 0 : sum / count };
};

const recognise = async (models: Models, page: Picture, boxes: readonly Box[]): Promise<readonly TextLine[]> => {
  const lines: TextLine[] = [];
  for (const box of boxes) {
    const strip = resampleBox(
      page,
      box,
      Math.min(MAX_LINE_WIDTH, Math.max(16, Math.round((LINE_HEIGHT * box.width) / box.height))),
      LINE_HEIGHT,
    );
    lines.push({ ...box, ...decodeCtc(await models.recognition(strip), models.alphabet) });
  }
  return lines.filter(({ confidence }) => confidence >= 0.5);
};

const upsideDown = (box: Box): Box => ({ ...box, angle: box.angle + Math.PI });

/** The longest lines vote on the orientation. If they disagree, they are read both ways. */
const isUpright = async (models: Models, page: Picture, boxes: readonly Box[]): Promise<boolean> => {
  const voters = boxes
    .toSorted((a, b) => b.width - a.width)
    .slice(0, 12)
    .map((box) => ({ ...box, width: Math.min(box.width, 5 * box.height) }));
  let upright = 0;
  for (const box of voters)
    upright += (await models.direction(resampleBox(page, box, 4 * LINE_HEIGHT, LINE_HEIGHT)))[0]! / voters.length;
  if (Math.abs(upright - 0.5) > 0.25) return upright > 0.5;
  const clarity = async (some: readonly Box[]) =>
    sumOf(await recognise(models, page, some), (line) => line.text.length * line.confidence ** 4);
  return (await clarity(voters)) >= (await clarity(voters.map(upsideDown)));
};

/** Returns the lines of each page. Throws Unreadable. */
export const linesOf = async (models: Models, file: Buffer): Promise<readonly (readonly TextLine[])[]> => {
  const pages: (readonly TextLine[])[] = [];
  let length = 0;
  for await (const page of pagesOf(file)) {
    const boxes = await findBoxes(models, page);
    length += sumOf(boxes, lengthOf);
    if (length > MAX_TEXT)
      throw new Unreadable('size', 'The file has far more text than a receipt. Send the pages of the receipt alone.');
    pages.push(await recognise(models, page, (await isUpright(models, page, boxes)) ? boxes : boxes.map(upsideDown)));
  }
  return pages;
};
