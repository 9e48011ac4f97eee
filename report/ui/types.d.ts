// The data of the page, as report/explorer.go writes it. Times are microseconds since the origin.

interface Run {
  end: number;
  /** Time of the history at which the explorer's time is 0. */
  origin: number;
  /** False if the history has no times. Each op then takes a millisecond. */
  timed: boolean;
  kinds: { name: string; colour: number }[];
  nodes: string[];
  /** The first client of each row. Later clients share these rows. */
  clients: string[];
  /** Row of each process in the dictionary of processes; -1 unless it is a client. */
  rows: number[];
  faults: Fault[];
  spans: Span[];
  /** The ops are those by which the anomaly names its calls. */
  anomalies: { kind: string; ops: number[] }[];
  /** Number of events. */
  count: number;
  /** The columns of the events, compressed and in base64. */
  events: string;
}

interface Fault {
  id: string;
  /** Index in Run.kinds. */
  kind: number;
  op: number;
  inject: number;
  from: number;
  to: number;
  verified: boolean;
  victims: string;
}

/** A period in which a node had a role, or was down. */
interface Span {
  node: number;
  from: number;
  to: number;
  text: string;
  /** -1 if the node was down. */
  colour: number;
}

/** For each event, a number in the list of texts. The text 0 is empty. */
interface Texts {
  numbers: Uint32Array;
  texts: string[];
}

/** Calls, records and lines of logs, in the order of their beginnings. */
interface Events {
  count: number;
  time: Float64Array;
  took: Float64Array;
  /** The latest end of the events up to this one. */
  reach: Float64Array;
  op: Int32Array;
  end: Int32Array;
  kind: Uint8Array;
  final: Uint8Array;
  process: Texts;
  node: Texts;
  f: Texts;
  key: Texts;
  error: Texts;
  /** The keys of a transaction, separated by tabs. */
  keys: Texts;
  value: Texts;
  result: Texts;
}

/** A horizontal band of the canvas. */
interface Lane {
  name: string;
  top: number;
  height: number;
  /** The height of each of its rows. */
  row: number;
}

declare class DecompressionStream extends TransformStream<Uint8Array, Uint8Array> {
  constructor(format: "gzip");
}
