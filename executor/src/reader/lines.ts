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

/** The height and the widths of a line as input to the networks, in pixels. */
const LINE_HEIGHT = 48;
const MIN_LINE_WIDTH = 16;
const MAX_LINE_WIDTH = 3200;
const DIRECTION_WIDTH = 4 * LINE_HEIGHT;
const MIN_CONFIDENCE = 0.5;
/** The alphabet's entry for a step without a character. */
const BLANK = 0;
/** Up to `count` lines vote on the orientation, each cut to `length` times its height. */
const VOTERS = { count: 12, length: 5 };
/** A vote decides if it lies further than this from a tie. */
const CLEAR_LEAD = 0.25;
/**
 * Limits the total length of a file's lines, each measured in its own height. This bounds the work.
 * A typical receipt has 300.
 */
const MAX_TEXT = 15_000;
const lengthOf = (box: Box): number => Math.max(1, box.width / box.height);

/** Takes the most likely character of each step and drops repeats (greedy CTC decoding). */
const decodeCtc = (scores: Float32Array, alphabet: readonly string[]): Pick<TextLine, 'text' | 'confidence'> => {
  let text = '';
  let scoreSum = 0;
  let count = 0;
  let last = BLANK;
  for (let start = 0; start < scores.length; start += alphabet.length) {
    // A probability above 0.5 must be the highest, so the search stops there.
    let best = BLANK;
    for (let i = 1; i < alphabet.length && scores[start + best]! <= 0.5; i++)
      if (scores[start + i]! > scores[start + best]!) best = i;
    if (best !== BLANK && best !== last) {
      text += alphabet[best]!;
      scoreSum += scores[start + best]!;
      count++;
    }
    last = best;
  }
  return { text: text.normalize('NFKC').trim(), confidence: count === 0 ? 0 : scoreSum / count };
};

const recognise = async (models: Models, page: Picture, boxes: readonly Box[]): Promise<readonly TextLine[]> => {
  const lines: TextLine[] = [];
  for (const box of boxes) {
    const scaledWidth = Math.round((LINE_HEIGHT * box.width) / box.height);
    const width = Math.min(MAX_LINE_WIDTH, Math.max(MIN_LINE_WIDTH, scaledWidth));
    const strip = resampleBox(page, box, width, LINE_HEIGHT);
    lines.push({ ...box, ...decodeCtc(await models.recognition(strip), models.alphabet) });
  }
  return lines.filter(({ confidence }) => confidence >= MIN_CONFIDENCE);
};

const upsideDown = (box: Box): Box => ({ ...box, angle: box.angle + Math.PI });

/** Counts the characters that were read. The fourth power makes unsure lines count for little. */
const legibilityOf = (lines: readonly TextLine[]): number =>
  sumOf(lines, ({ text, confidence }) => text.length * confidence ** 4);

/** The longest lines vote on the orientation. If they disagree, they are read both ways. */
const isUpright = async (models: Models, page: Picture, boxes: readonly Box[]): Promise<boolean> => {
  const voters = boxes
    .toSorted((a, b) => b.width - a.width)
    .slice(0, VOTERS.count)
    .map((box) => ({ ...box, width: Math.min(box.width, VOTERS.length * box.height) }));
  let uprightShare = 0;
  for (const box of voters) {
    const [uprightProbability] = await models.direction(resampleBox(page, box, DIRECTION_WIDTH, LINE_HEIGHT));
    uprightShare += uprightProbability! / voters.length;
  }
  if (Math.abs(uprightShare - 0.5) > CLEAR_LEAD) return uprightShare > 0.5;
  const asFound = await recognise(models, page, voters);
  const turned = await recognise(models, page, voters.map(upsideDown));
  return legibilityOf(asFound) >= legibilityOf(turned);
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
    const uprightBoxes = (await isUpright(models, page, boxes)) ? boxes : boxes.map(upsideDown);
    pages.push(await recognise(models, page, uprightBoxes));
  }
  return pages;
};
