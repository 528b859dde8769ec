/** Draws a figure, on the page or as a PNG. Plot is large, so this module is loaded separately. */
import { plot } from '@observablehq/plot';
import { plotOptions, type Drawing } from './drawing.ts';

export const draw = (figure: Drawing, width: number): Element => {
  const chart = plot(plotOptions(figure, width));
  chart.querySelector('style')?.remove(); // The CSP allows no inline style sheet.
  chart.setAttribute('font-size', '13');
  chart.setAttribute('aria-hidden', 'true');
  return chart;
};

/** Renders dark on white in every theme, with the title, the warnings and the notes on noise. */
export const pngOf = async (figure: Drawing, title: string, notes: readonly string[]): Promise<Blob> => {
  const image = new Image();
  image.src = `data:image/svg+xml,${encodeURIComponent(new XMLSerializer().serializeToString(draw(figure, 900)))}`;
  await image.decode();
  const lines = notes.flatMap((note) => note.match(/\S.{0,125}(?= |$)|\S+/g) ?? []);
  const top = 64 + 20 * lines.length;
  const canvas = new OffscreenCanvas(2 * (image.width + 48), 2 * (image.height + top + 16));
  const pen = canvas.getContext('2d')!;
  pen.fillStyle = 'white';
  pen.fillRect(0, 0, canvas.width, canvas.height);
  pen.scale(2, 2);
  pen.fillStyle = 'black';
  pen.font = 'bold 18px system-ui';
  pen.fillText(title, 24, 36, image.width);
  pen.font = '13px system-ui';
  for (const [i, note] of lines.entries()) pen.fillText(note, 24, 60 + 20 * i, image.width);
  pen.drawImage(image, 24, top);
  return canvas.convertToBlob();
};
