/** The part of the console's API that is about fitted models. The page compiles it too. */

/** Only a stored Task has the kind `trees`. */
export type FitKind = 'predictor' | 'linear' | 'logistic' | 'trees' | 'survival' | 'cox' | 'poisson';

/** The model to fit, and its columns. Fields that the kind does not use are ignored. */
export interface FitChoice {
  readonly kind: FitKind;
  /** The column to predict. Survival curves and Cox regression have `time` and `event` instead. */
  readonly label?: string | undefined;
  /** The column with the time to the event, or for Poisson regression the exposure time. */
  readonly time?: string | undefined;
  readonly event?: string | undefined;
  /** Each value of this column gets its own survival curve. */
  readonly by?: string | undefined;
  readonly until?: number | undefined;
}

/** Rows of text. The first is the header. */
export type TextTable = readonly (readonly string[])[];

export interface FitForecastView {
  readonly peopleNeeded: string;
  /** Empty for a model without intervals. */
  readonly intervals: TextTable;
  readonly assumes: string;
}

export interface CurveView {
  /** The exact curve. It is known only when a study is rehearsed on local files. */
  readonly withoutNoise?: readonly { readonly time: number; readonly value: number }[] | undefined;
  readonly group: string | null;
  readonly points: readonly {
    readonly time: number;
    readonly value: number;
    readonly low: number;
    readonly high: number;
    /** The noised number of people still at risk, and the distance to its interval's upper end. */
    readonly atRisk: { readonly value: number; readonly margin: number };
    /** The value with its interval, in the digits that are not noise. */
    readonly text: string;
  }[];
}

export interface EffectsView {
  readonly measure: 'coefficient' | 'odds ratio' | 'hazard ratio' | 'rate ratio';
  readonly effects: readonly {
    readonly term: string;
    readonly text: string;
    /** The estimate and its interval. Absent if the interval is unbounded. */
    readonly span?: { readonly value: number; readonly low: number; readonly high: number } | undefined;
  }[];
}

export interface CurvesView {
  /** The name of the time column, which labels the axis. */
  readonly time: string;
  readonly curves: readonly CurveView[];
}

export interface FitView {
  readonly title: string;
  readonly summary: readonly string[];
  readonly figure?: CurvesView | EffectsView | undefined;
  readonly tables: readonly { readonly title: string; readonly rows: TextTable; readonly below: readonly string[] }[];
  readonly notes: readonly string[];
  /** The indices of the critical notes, if there are any. */
  readonly criticalNotes?: readonly number[];
  /** Every note in full. The page shows them on request. */
  readonly allNotes?: readonly string[];
  /** Each holds what `result -o FORMAT` prints, in base64. */
  readonly files: readonly { readonly format: 'csv' | 'json' | 'model' | 'onnx'; readonly content: string }[];
}
