/**
 * Finds the text on a page, at any angle. The network marks the core of each line (Liao et al.
 * 2020, Differentiable Binarization).
 */
import type { Models } from './models.ts';
import { resampleBox, sumOf, type Box, type Picture } from './picture.ts';

/** Sizes are in the network's pixels. The first pass is coarse, and aims at this area. */
const FIRST_AREA = 450_000;
const MAX_AREA = 6_000_000;
const NARROWEST = 416;
/** Lower text gets a second, finer pass, which enlarges it to CLEAR_HEIGHT. */
const SMALL_HEIGHT = 13;
const CLEAR_HEIGHT = 20;
/** A long page is processed in overlapping tiles, which bounds the memory. */
const TILE = 1152;
const OVERLAP = 32;
/** Each pixel of a core must exceed this probability of being text. */
const MIN_PIXEL_PROBABILITY = 0.3;
const MIN_MEAN_PROBABILITY = 0.55;
const FEWEST_POINTS = 12;

/** Returns each pixel's probability of being text, computed tile by tile. */
const textMap = async (models: Models, picture: Picture): Promise<Float32Array> => {
  const map = new Float32Array(picture.grey.length);
  const spans = (side: number) =>
    Array.from({ length: Math.ceil(side / TILE) }, (_, i) => {
      const from = Math.max(0, i * TILE - OVERLAP);
      return { from, size: Math.min(side, (i + 1) * TILE + OVERLAP) - from, skip: i * TILE - from };
    });
  for (const down of spans(picture.height))
    for (const across of spans(picture.width)) {
      const width = across.size;
      const height = down.size;
      const tile = await models.detection(
        resampleBox(
          picture,
          { x: across.from + width / 2, y: down.from + height / 2, width, height, angle: 0 },
          width,
          height,
        ),
      );
      for (let y = down.skip; y < height; y++)
        map.set(
          tile.subarray(y * width + across.skip, (y + 1) * width),
          (down.from + y) * picture.width + across.from + across.skip,
        );
    }
  return map;
};

/** Returns the connected components of text, as lists of indices into the map. Clears the map. */
const coresOf = (map: Float32Array, width: number): readonly (readonly number[])[] => {
  const cores: number[][] = [];
  for (let start = 0; start < map.length; start++) {
    if (map[start]! <= MIN_PIXEL_PROBABILITY) continue;
    const points: number[] = [];
    let probabilitySum = 0;
    const visit = (point: number): void => {
      if ((map[point] ?? 0) <= MIN_PIXEL_PROBABILITY) return;
      probabilitySum += map[point]!;
      map[point] = 0;
      points.push(point);
    };
    visit(start);
    for (const point of points) {
      if (point % width > 0) visit(point - 1);
      if (point % width < width - 1) visit(point + 1);
      visit(point - width);
      visit(point + width);
    }
    if (points.length >= FEWEST_POINTS && probabilitySum / points.length >= MIN_MEAN_PROBABILITY) cores.push(points);
  }
  return cores;
};

const rangeOf = (values: readonly number[]): readonly [middle: number, size: number] => {
  const least = values.reduce((a, b) => Math.min(a, b));
  const most = values.reduce((a, b) => Math.max(a, b));
  return [(least + most) / 2, most - least + 1];
};

/** Fits a rotated rectangle around each core of the map. */
const boxesOf = (map: Float32Array, width: number): readonly Box[] => {
  const xOf = (point: number) => (point % width) + 0.5;
  const yOf = (point: number) => Math.floor(point / width) + 0.5;
  // A core's second moments give the cosine and sine of twice its angle, scaled by its length.
  const cores = coresOf(map, width).map((points) => {
    const x = sumOf(points, xOf) / points.length;
    const y = sumOf(points, yOf) / points.length;
    const xx = sumOf(points, (p) => (xOf(p) - x) ** 2);
    const yy = sumOf(points, (p) => (yOf(p) - y) ** 2);
    const cos = xx - yy;
    const sin = 2 * sumOf(points, (p) => (xOf(p) - x) * (yOf(p) - y));
    return {
      points,
      twice: Math.atan2(sin, cos),
      weight: Math.cbrt(Math.hypot(cos, sin)),
      long: Math.hypot(cos, sin) > 0.8 * (xx + yy),
    };
  });
  const pageAngle =
    Math.atan2(
      sumOf(cores, (c) => Math.sin(c.twice) * c.weight),
      sumOf(cores, (c) => Math.cos(c.twice) * c.weight),
    ) / 2;
  return cores.map(({ points, twice, long }) => {
    // A long line keeps its own angle, because paper bends.
    const deviation = Math.atan(Math.tan(twice / 2 - pageAngle));
    const angle = long && Math.abs(deviation) < 0.3 ? pageAngle + deviation : pageAngle;
    const cos = Math.cos(angle);
    const sin = Math.sin(angle);
    const [u, along] = rangeOf(points.map((p) => xOf(p) * cos + yOf(p) * sin));
    const [v, across] = rangeOf(points.map((p) => yOf(p) * cos - xOf(p) * sin));
    // A core is smaller than its line, so the box grows in proportion to area over perimeter.
    const margin = (1.6 * along * across) / (along + across);
    return { x: u * cos - v * sin, y: u * sin + v * cos, width: along + margin, height: across + margin, angle };
  });
};

/** Finds the boxes in a part of the page. The network needs sides that are multiples of 32. */
const detectBoxes = async (models: Models, page: Picture, part: Box, wantedScale: number): Promise<readonly Box[]> => {
  const scale = Math.min(
    wantedScale,
    Math.sqrt(MAX_AREA / (part.width * part.height)),
    MAX_AREA / 256 / Math.max(part.width, part.height),
  );
  const width = Math.ceil((part.width * scale) / 32) * 32;
  const height = Math.ceil((part.height * scale) / 32) * 32;
  const map = await textMap(
    models,
    resampleBox(page, { ...part, width: width / scale, height: height / scale }, width, height),
  );
  return boxesOf(map, width).map((box) => ({
    x: part.x + (box.x - width / 2) / scale,
    y: part.y + (box.y - height / 2) / scale,
    width: box.width / scale,
    height: box.height / scale,
    angle: box.angle,
  }));
};

/**
 * Returns a box for each line of text. All boxes point in the same direction, which may be upside
 * down.
 */
export const findBoxes = async (models: Models, page: Picture): Promise<readonly Box[]> => {
  const { width, height } = page;
  const scale = Math.min(3, Math.max(Math.sqrt(FIRST_AREA / (width * height)), NARROWEST / Math.min(width, height)));
  const boxes = await detectBoxes(models, page, { x: width / 2, y: height / 2, width, height, angle: 0 }, scale);
  const medianHeight = boxes.map((box) => box.height).toSorted((a, b) => a - b)[boxes.length >> 1];
  if (medianHeight === undefined || medianHeight * scale >= SMALL_HEIGHT) return boxes;
  // The text is small, so enlarge the region that has text, and search it again.
  const extent = (axis: 'x' | 'y', share: (angle: number) => number, side: number) =>
    rangeOf(
      boxes.flatMap((box) => {
        const reach = Math.abs(share(box.angle) * box.width) / 2 + 5 * medianHeight;
        return [Math.max(0, box[axis] - reach), Math.min(side, box[axis] + reach)];
      }),
    );
  const [x, across] = extent('x', Math.cos, width);
  const [y, down] = extent('y', Math.sin, height);
  return detectBoxes(models, page, { x, y, width: across, height: down, angle: 0 }, CLEAR_HEIGHT / medianHeight);
};
