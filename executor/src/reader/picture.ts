/** Greyscale images, and the resampling of regions at another size and angle. */

export interface Picture {
  readonly width: number;
  readonly height: number;
  /** The pixels in row-major order, where 0 is black. */
  readonly grey: Uint8Array;
}
/** A rectangle, positioned by its centre. Its width runs along `angle`, in radians clockwise. */
export interface Box {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
  readonly angle: number;
}

/** Interpolates between pixels, and clamps to the edges. */
export const greyAt = ({ width, height, grey }: Picture, atX: number, atY: number): number => {
  const x = Math.min(Math.max(atX - 0.5, 0), width - 1);
  const y = Math.min(Math.max(atY - 0.5, 0), height - 1);
  const fractionX = x - Math.floor(x);
  const fractionY = y - Math.floor(y);
  const above = Math.floor(y) * width + Math.floor(x);
  const below = fractionY > 0 ? above + width : above;
  const next = fractionX > 0 ? 1 : 0;
  return (
    (grey[above]! * (1 - fractionX) + grey[above + next]! * fractionX) * (1 - fractionY) +
    (grey[below]! * (1 - fractionX) + grey[below + next]! * fractionX) * fractionY
  );
};

/**
 * Resamples the box to a picture of this size. Downscaling averages pixels to keep thin strokes.
 */
export const resampleBox = (picture: Picture, box: Box, width: number, height: number): Picture => {
  // Each output pixel averages `samples` by `samples` points. `u` and `v` are a point's offsets
  // from the box's centre, along its width and its height.
  const samples = Math.min(4, Math.max(1, Math.round(box.height / height)));
  const cos = Math.cos(box.angle);
  const sin = Math.sin(box.angle);
  const sums = new Float32Array(width * height);
  for (let row = 0; row < height * samples; row++) {
    const v = ((row + 0.5) / samples / height - 0.5) * box.height;
    const start = Math.floor(row / samples) * width;
    for (let column = 0; column < width * samples; column++) {
      const u = ((column + 0.5) / samples / width - 0.5) * box.width;
      sums[start + Math.floor(column / samples)]! +=
        greyAt(picture, box.x + u * cos - v * sin, box.y + u * sin + v * cos) / (samples * samples);
    }
  }
  return { width, height, grey: new Uint8Array(sums) };
};

export const sumOf = <T>(items: readonly T[], valueOf: (item: T) => number): number =>
  items.reduce((sum, item) => sum + valueOf(item), 0);
