/**
 * Made-up receipts as PDFs, scans and photos. PDFium draws them with its own fonts, so the machine
 * needs none.
 */
import sharp from 'sharp';
import { pdfPages } from '../reader/pdf.ts';
import { greyAt, type Picture } from '../reader/picture.ts';
import { aMadeUpReceipt, randomOf, type PrintedRow, type Truth } from './made-up-receipts.ts';

/** With the width of a digit and of a mark, in points at the size 10. */
const FONTS = [
  ['Courier', 6, 6],
  ['Helvetica', 5.56, 2.78],
  ['Courier-Bold', 6, 6],
  ['Times-Roman', 5, 2.5],
] as const;
const WIDTH = 250;
const ROW = 13;
const heightOf = (rows: readonly PrintedRow[]): number => (rows.length + 3) * ROW;

/**
 * A PDF with these contents of pages, in PDF's own language. PDFium finds the objects without a
 * table of them.
 */
export const rawPdf = (
  pages: readonly { content: string; height: number; filter?: string }[],
  font = 'Courier',
  trailer = '',
): Buffer => {
  const fonts = `/Font<</F<</Type/Font/Subtype/Type1/BaseFont/${font}/Encoding/WinAnsiEncoding>>>>`;
  const objects = [
    '<</Type/Catalog/Pages 2 0 R>>',
    `<</Type/Pages/Count ${pages.length}/Kids[${pages.map((_, i) => `${3 + 2 * i} 0 R`).join(' ')}]>>`,
    ...pages.flatMap(({ content, height, filter = '' }, i) => [
      `<</Type/Page/Parent 2 0 R/MediaBox[0 0 ${WIDTH} ${height}]/Resources<<${fonts}>>/Contents ${4 + 2 * i} 0 R>>`,
      `<</Length ${content.length}${filter}>>\nstream\n${content}\nendstream`,
    ]),
  ];
  const body = objects.map((object, i) => `${i + 1} 0 obj\n${object}\nendobj\n`).join('');
  return Buffer.from(`%PDF-1.4\n${body}trailer\n<</Root 1 0 R${trailer}>>\n%%EOF\n`, 'latin1');
};

export const pdfOf = (pages: readonly (readonly PrintedRow[])[], seed = 0): Buffer => {
  const [font, digit, mark] = FONTS[Math.floor(randomOf(`font ${seed}`)() * FONTS.length)]!;
  const widthOf = (text: string): number => text.length * mark + text.replaceAll(/\D/g, '').length * (digit - mark);
  const drawn = pages.map((rows, page) => {
    const put = (text: string, x: number, row: number): string =>
      `BT /F ${page + row === 0 ? 14 : 10} Tf ${x.toFixed(1)} ${heightOf(rows) - (row + 2) * ROW} Td (${text}) Tj ET\n`;
    const content = rows
      .map(([left, right = ''], row) => put(left, 12, row) + put(right, WIDTH - 12 - widthOf(right), row))
      .join('');
    return { content, height: heightOf(rows) };
  });
  return rawPdf(drawn, font);
};

/** Faded paper on a dark table: turned, tilted, bent, shaded and grainy. */
const photographed = (paper: Picture, seed: number): Picture => {
  const random = randomOf(`photo ${seed}`);
  const within = (most: number): number => (2 * random() - 1) * most;
  const angle = within(0.2);
  const lean = within(0.15);
  const tilt = within(0.25);
  const bend = within(8);
  const shade = within(0.5);
  const ink = 0.3 + within(0.25);
  const width = Math.round(paper.width * 1.6);
  const height = Math.round(paper.height * 1.4);
  const cos = Math.cos(angle);
  const sin = Math.sin(angle);
  const grain = Array.from({ length: 4099 }, () => within(14));
  const grey = new Uint8Array(width * height).map((_, i) => {
    const u = (i % width) - width / 2;
    const v = Math.floor(i / width) - height / 2;
    const depth = 1 + (lean * u) / width + (tilt * v) / height;
    const x = (u * cos + v * sin) / depth + paper.width / 2;
    const y = (v * cos - u * sin) / depth + paper.height / 2 + bend * Math.sin((4 * x) / paper.width + v / 300);
    const light =
      x < 0 || y < 0 || x > paper.width || y > paper.height ? 70 : 255 * ink + (1 - ink) * greyAt(paper, x, y);
    return light * (0.68 + (shade * (u + v)) / (width + height)) + grain[i % grain.length]!;
  });
  return { width, height, grey };
};

/** A JPEG, at the 200 dots an inch of a till's printer. */
export const pictureOf = async (rows: readonly PrintedRow[], seed = 0, photo = false): Promise<Buffer> => {
  const paper = (await pdfPages(pdfOf([rows], seed), WIDTH * heightOf(rows) * (200 / 72) ** 2).next()).value!;
  const { width, height, grey } = photo ? photographed(paper, seed) : paper;
  return sharp(grey, { raw: { width, height, channels: 1 } })
    .blur(photo && 1.2)
    .jpeg({ quality: 70 })
    .toBuffer();
};

export const aReceiptPicture = async (
  seed: number,
  photo = false,
): Promise<{ readonly bytes: Buffer; readonly truth: Truth }> => {
  const { rows, truth } = aMadeUpReceipt(seed);
  return { bytes: await pictureOf(rows, seed, photo), truth };
};
