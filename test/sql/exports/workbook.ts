/** Writes the smallest Excel workbook that SCS reads. */
import { crc32 } from 'node:zlib';

const shorts = (...values: number[]): Buffer => Buffer.from(Uint16Array.from(values).buffer);
const longs = (...values: number[]): Buffer => Buffer.from(Uint32Array.from(values).buffer);
const SIGNATURES = { file: 0x04034b50, listing: 0x02014b50, end: 0x06054b50 };

/** An archive without compression. Names and contents are ASCII. */
const zip = (parts: readonly (readonly [name: string, content: string])[]): Buffer => {
  let files = Buffer.alloc(0);
  let listing = Buffer.alloc(0);
  for (const [name, content] of parts) {
    const header = [
      shorts(20, 0, 0, 0, 0),
      longs(crc32(content), content.length, content.length),
      shorts(name.length, 0),
    ];
    const place = [shorts(0, 0, 0), longs(0, files.length), Buffer.from(name)];
    listing = Buffer.concat([listing, longs(SIGNATURES.listing), shorts(20), ...header, ...place]);
    files = Buffer.concat([files, longs(SIGNATURES.file), ...header, Buffer.from(name + content)]);
  }
  const end = [longs(SIGNATURES.end), shorts(0, 0, parts.length, parts.length), longs(listing.length, files.length)];
  return Buffer.concat([files, listing, ...end, shorts(0)]);
};

const sheetXml = (csv: string, merged: string): string =>
  `<worksheet>${csv.replaceAll(/([^,\n]+),?/g, '<c t="str"><v>$1</v></c>').replaceAll(/.+/g, '<row>$&</row>')}${merged && `<mergeCell ref="${merged}"/>`}</worksheet>`;

/** Each sheet is given as CSV without quotes or empty cells. `merged` is a range of each sheet, such as A2:A3. */
export const workbook = (sheets: Readonly<Record<string, string>>, merged = ''): Buffer => {
  const names = Object.keys(sheets);
  const listed = names.map((name) => `<sheet name="${name}" id="${name}"/>`);
  const links = names.map((name) => `<Relationship Id="${name}" Type="/worksheet" Target="${name}.xml"/>`);
  return zip([
    ['xl/workbook.xml', `<workbook>${listed.join('')}</workbook>`],
    ['xl/_rels/workbook.xml.rels', `<Relationships>${links.join('')}</Relationships>`],
    ...names.map((name) => [`xl/${name}.xml`, sheetXml(sheets[name]!, merged)] as const),
  ]);
};
