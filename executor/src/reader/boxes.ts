/**
 * Finds the lines of text on a page, at any angle. A neural network marks each line's core, which
 * is a shrunken version of its area (Liao et al. 2020, Differentiable Binarization). This file fits
 * a rotated box around each core.
 */
import type { Models } from './models.ts';
import { resampleBox, sumOf, type Box, type Picture } from './picture.ts';

/** Sizes are in the network's pixels. The first pass is coarse, and aims at this area. */
const FIRST_AREA = 450_000;
const MAX_AREA = 6_000_000;
/** The first pass also aims at this length for the page's shorter side, or more. */
const NARROWEST = 416;
/** Text below this height gets a second, finer pass, which enlarges it to CLEAR_HEIGHT. */
const SMALL_HEIGHT = 13;
const CLEAR_HEIGHT = 20;
/** A long page is processed in overlapping tiles, which bounds the memory. */
const TILE = 1152;
const OVERLAP = 32;
/** Each pixel of a core must exceed this probability of being text. */
const MIN_PIXEL_PROBABILITY = 0.3;
const MIN_MEAN_PROBABILITY = 0.55;
const FEWEST_POINTS = 12;
/** The first pass enlarges a page by this factor at most. */
const MAX_FIRST_SCALE = 3;
const MAX_SIDE = MAX_AREA / 256;
/** The network needs sides that are multiples of this. */
const SIDE_STEP = 32;
/** A core counts as long above this elongation, which is 0 for a circle and 1 for a line. */
const LONG_ELONGATION = 0.8;
const MAX_BEND_RADIANS = 0.3;
/** A core is smaller than its line, so each edge moves out by this times area over perimeter. */
const GROWTH_RATIO = 1.6;
/** The second pass looks so many line heights beyond the text that the first has found. */
const SEARCH_MARGIN_LINES = 5;

/** A tile's extent along one axis. Its first `overlap` pixels belong to the tile before it. */
interface TileSpan {
  readonly from: number;
  readonly size: number;
  readonly overlap: number;
}

const tileSpans = (side: number): TileSpan[] =>
  Array.from({ length: Math.ceil(side / TILE) }, (_, i) => {
    const from = Math.max(0, i * TILE - OVERLAP);
    const end = Math.min(side, (i + 1) * TILE + OVERLAP);
    return { from, size: end - from, overlap: i * TILE - from };
  });

/** Returns each pixel's probability of being text, computed tile by tile. */
const textMap = async (models: Models, picture: Picture): Promise<Float32Array> => {
  const map = new Float32Array(picture.grey.length);
  for (const down of tileSpans(picture.height))
    for (const across of tileSpans(picture.width)) {
      const width = across.size;
      const height = down.size;
      const box = { x: across.from + width / 2, y: down.from + height / 2, width, height, angle: 0 };
      const tile = await models.detection(resampleBox(picture, box, width, height));
      for (let y = down.overlap; y < height; y++) {
        const row = tile.subarray(y * width + across.overlap, (y + 1) * width);
        map.set(row, (down.from + y) * picture.width + across.from + across.overlap);
      }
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
    // A flood fill: the loop also reaches the points that `visit` appends.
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

interface Extent {
  readonly middle: number;
  readonly size: number;
}

const extentOf = (values: readonly number[]): Extent => {
  const least = values.reduce((a, b) => Math.min(a, b));
  const most = values.reduce((a, b) => Math.max(a, b));
  return { middle: (least + most) / 2, size: most - least + 1 };
};

/** The centre of the pixel at an index into a map of this width. */
const xOf = (point: number, width: number): number => (point % width) + 0.5;
const yOf = (point: number, width: number): number => Math.floor(point / width) + 0.5;

interface OrientedCore {
  readonly points: readonly number[];
  /** Twice the angle of its long axis. Doubling makes both directions of an axis equal. */
  readonly doubledAngle: number;
  /** The core's weight in the page's mean angle. It grows with the core's length. */
  readonly weight: number;
  readonly isLong: boolean;
}

/** A core's second moments give the cosine and sine of twice its angle, scaled by its length. */
const orientCore = (points: readonly number[], width: number): OrientedCore => {
  const meanX = sumOf(points, (p) => xOf(p, width)) / points.length;
  const meanY = sumOf(points, (p) => yOf(p, width)) / points.length;
  const xx = sumOf(points, (p) => (xOf(p, width) - meanX) ** 2);
  const yy = sumOf(points, (p) => (yOf(p, width) - meanY) ** 2);
  const xy = sumOf(points, (p) => (xOf(p, width) - meanX) * (yOf(p, width) - meanY));
  const cos = xx - yy;
  const sin = 2 * xy;
  return {
    points,
    doubledAngle: Math.atan2(sin, cos),
    weight: Math.cbrt(Math.hypot(cos, sin)),
    isLong: Math.hypot(cos, sin) > LONG_ELONGATION * (xx + yy),
  };
};

const meanAngleOf = (cores: readonly OrientedCore[]): number => {
  const sin = sumOf(cores, ({ doubledAngle, weight }) => Math.sin(doubledAngle) * weight);
  const cos = sumOf(cores, ({ doubledAngle, weight }) => Math.cos(doubledAngle) * weight);
  return Math.atan2(sin, cos) / 2;
};

/** A long line keeps its own angle, because paper bends. */
const lineAngleOf = ({ doubledAngle, isLong }: OrientedCore, pageAngle: number): number => {
  // atan(tan(x)) wraps the difference to a quarter turn either way.
  const bend = Math.atan(Math.tan(doubledAngle / 2 - pageAngle));
  return isLong && Math.abs(bend) < MAX_BEND_RADIANS ? pageAngle + bend : pageAngle;
};

const boxAround = (points: readonly number[], width: number, angle: number): Box => {
  const cos = Math.cos(angle);
  const sin = Math.sin(angle);
  const along = extentOf(points.map((p) => xOf(p, width) * cos + yOf(p, width) * sin));
  const across = extentOf(points.map((p) => yOf(p, width) * cos - xOf(p, width) * sin));
  const margin = (GROWTH_RATIO * along.size * across.size) / (along.size + across.size);
  return {
    x: along.middle * cos - across.middle * sin,
    y: along.middle * sin + across.middle * cos,
    width: along.size + margin,
    height: across.size + margin,
    angle,
  };
};

/** Fits a rotated rectangle around each core of the map. */
const boxesOf = (map: Float32Array, width: number): readonly Box[] => {
  const cores = coresOf(map, width).map((points) => orientCore(points, width));
  const pageAngle = meanAngleOf(cores);
  return cores.map((core) => boxAround(core.points, width, lineAngleOf(core, pageAngle)));
};

/** Finds the boxes in a part of the page, and returns them in the page's coordinates. */
const detectBoxes = async (models: Models, page: Picture, part: Box, wantedScale: number): Promise<readonly Box[]> => {
  const scale = Math.min(
    wantedScale,
    Math.sqrt(MAX_AREA / (part.width * part.height)),
    MAX_SIDE / Math.max(part.width, part.height),
  );
  const width = Math.ceil((part.width * scale) / SIDE_STEP) * SIDE_STEP;
  const height = Math.ceil((part.height * scale) / SIDE_STEP) * SIDE_STEP;
  const paddedPart = { ...part, width: width / scale, height: height / scale };
  const map = await textMap(models, resampleBox(page, paddedPart, width, height));
  return boxesOf(map, width).map((box) => ({
    x: part.x + (box.x - width / 2) / scale,
    y: part.y + (box.y - height / 2) / scale,
    width: box.width / scale,
    height: box.height / scale,
    angle: box.angle,
  }));
};

/** The upright part of the page that holds all boxes, with a margin. */
const regionAround = (boxes: readonly Box[], page: Picture, margin: number): Box => {
  const endsOf = (centre: number, length: number, side: number): number[] => {
    const reach = Math.abs(length) / 2 + margin;
    return [Math.max(0, centre - reach), Math.min(side, centre + reach)];
  };
  const across = extentOf(boxes.flatMap(({ x, width, angle }) => endsOf(x, Math.cos(angle) * width, page.width)));
  const down = extentOf(boxes.flatMap(({ y, width, angle }) => endsOf(y, Math.sin(angle) * width, page.height)));
  return { x: across.middle, y: down.middle, width: across.size, height: down.size, angle: 0 };
};

/**
 * Returns a box for each line of text. All boxes point in the same direction, which may be upside
 * down.
 */
export const findBoxes = async (models: Models, page: Picture): Promise<readonly Box[]> => {
  const { width, height } = page;
  const wantedScale = Math.max(Math.sqrt(FIRST_AREA / (width * height)), NARROWEST / Math.min(width, height));
  const scale = Math.min(MAX_FIRST_SCALE, wantedScale);
  const boxes = await detectBoxes(models, page, { x: width / 2, y: height / 2, width, height, angle: 0 }, scale);
  const medianHeight = boxes.map((box) => box.height).toSorted((a, b) => a - b)[boxes.length >> 1];
  if (medianHeight === undefined || medianHeight * scale >= SMALL_HEIGHT) return boxes;
  // The text is small, so enlarge the region that has text, and search it again.
  const region = regionAround(boxes, page, SEARCH_MARGIN_LINES * medianHeight);
  return detectBoxes(models, page, region, CLEAR_HEIGHT / medianHeight);
};
