const POWERS = 'KMGTPE';
const FRACTIONS: Readonly<Record<string, number>> = { m: 1e-3, u: 1e-6, n: 1e-9 };

/** Reads a Kubernetes quantity, such as 512Mi, 1.5G or 2e9. Anything else gives NaN. */
export const bytesOf = (quantity: string): number => {
  const [, number, unit, binary] = /^(\+?[\d.]+(?:[eE][-+]?\d+)?)(?:([munkKMGTPE])(i)?)?$/.exec(quantity) ?? [];
  if (unit === undefined) return Number(number);
  const factor = FRACTIONS[unit] ?? (binary ? 1024 : 1000) ** (POWERS.indexOf(unit.toUpperCase()) + 1);
  return Math.round(Number(number) * factor);
};

/** Reads a quantity of CPU, such as 1.5 or 500m. */
export const coresOf = (quantity: string): number =>
  quantity.endsWith('m') ? Number(quantity.slice(0, -1)) / 1000 : Number(quantity);
