// SPDX-License-Identifier: Apache-2.0
// Types that many modules use. The namespace Api is generated from the protos by tools/js/api-types.js.

// biome-ignore lint/suspicious/noExplicitAny: Preact's nodes are invariant in their properties
type Child = import('preact').VNode<any> | string | number | boolean | null | undefined | Child[];

type ElementProps<Name extends keyof import('preact').JSX.IntrinsicElements> = import('preact').JSX.IntrinsicElements[Name] & {
  'data-title'?: string;
};

type IconName = import('./ui/icons.js').IconName;

/** Values by the series names of GetHistory. */
type Sample = Record<string, number>;

type Tone = 'neutral' | 'accent' | 'good' | 'warn' | 'bad';

interface Shared<T> {
  get(): T;
  set(value: T): void;
}

/** Neither data nor error is set while the first load runs. */
interface Query<T> {
  data?: T;
  error?: Error;
  /** During that load: the data of the inputs before. */
  previous?: T;
}

interface Point {
  timeMs: number;
  value: number;
}

/** The order is a value of order_by. */
type Column<T> = [title: string, cell: (row: T) => Child, style?: 'number' | 'short' | 'wide' | 'actions', order?: string];

/** The largest unit comes first. */
type Units = Record<string, bigint>;

type Part = 'key' | 'value';

/** The head has one character per byte. A null key or value is undefined. */
type Preview = { head: string; size: number } | undefined;

/** A field of a JSON value. */
interface FieldPath {
  title: string;
  names: string[];
}

/** A record that has passed the filters, with its key and value decoded. */
interface Match extends Pick<Row, 'partition' | 'offset' | 'timeMs' | 'size' | 'error'> {
  record: Api.Record;
  /** The record before decoding. The default is `record`. */
  stored?: Api.Record;
  /** What its schemas made of it. */
  bySchema?: Api.DecodedRecord;
  transactionId?: string;
}

interface Row {
  partition: number;
  offset: number;
  timeMs: number;
  /** By the producer's clock. */
  timestampMs?: string;
  /** One for each chosen column. */
  fields: Preview[];
  key: Preview;
  value: Preview;
  /** Of the stored value. */
  size?: number;
  /** Why its schema could not decode it. */
  error?: string;
}

/** It is live without a start. */
interface RecordSelection {
  topic: string;
  /** The settings that say whether it has schemas. */
  config: Api.TopicConfig;
  partitions: number[];
  start?: Api.Position;
  filter?: Api.Filter;
  columns: FieldPath[];
  keys: string;
  values: string;
}

interface TopicSetting {
  key: string;
  field: keyof Api.TopicConfig;
  /** The default, as people write it. */
  fallback: string;
  about: string;
  /** Values of the API by the words for them. */
  words?: Record<string, string>;
  units?: Units;
  /** Only the words are valid. */
  closed?: boolean;
  /** A mirrored topic takes it from its source. */
  copied?: boolean;
  /** It names the subject of this part. */
  subjectOf?: Part;
}

interface ErrorBody {
  code?: string;
  message?: string;
  details?: { debug?: { reason?: string; metadata?: Record<string, string> } }[];
}

/** The texts of a form, by field name. */
type Values = Record<string, string>;

interface Field {
  name: string;
  label: string;
  help?: string;
  placeholder?: string;
  initial?: string;
  required?: boolean;
  type?: 'search' | 'time' | 'password';
  /** Makes it a drop-down list: pairs of value and text. */
  choices?: string[][];
  /** Makes it a text area. */
  rows?: number;
  /** The default is the full width. A bare field shows no label. */
  size?: 'half' | 'narrow' | 'bare';
  when?(values: Values): boolean;
}

/** A change that people can ask for. */
interface Order {
  title: string;
  /** The text of the button that runs it. */
  verb: string;
  /** The permission that it takes, and the topic, group or subject. */
  needs?: [permission: string, name?: string, isSubject?: boolean];
  fields?: Field[];
  dangerous?: boolean;
  /** A text that must be typed before it runs. */
  confirmation?: string;
  /** Loads what the form needs before it is shown. The result replaces these parts of the order. */
  prepare?(signal: AbortSignal): Promise<Partial<Order>>;
  /** Must change nothing. Throws if the values are invalid. */
  plan(values: Values): Plan | Promise<Plan>;
}

interface Plan {
  effect: string;
  detail?: Child;
  command?: string;
  /** The amount of each thing that it removes or relies on. The dialog asks again if one is new or larger when the plan is confirmed. */
  stakes?: Record<string, number>;
  /** These values make the order dangerous. */
  dangerous?: boolean;
  /** Returns the message of success. Absent if there is nothing to do. */
  run?(goTo: GoTo): Promise<Child>;
}

/** Opens the screen that follows a change, unless its dialog was dismissed. */
type GoTo = (segments: (string | undefined)[]) => void;

/** The JSON files that the broker generates below /console. */
interface Documents {
  access: { access: 'on' | 'read'; security?: Security };
  api: Schema;
}

interface Security {
  enforced: boolean;
  /** Whether the request reached the broker over TLS. */
  tls: boolean;
  /** Whether people can log in at the JWT issuer. */
  issuer: boolean;
  /** The kind that the browser sent; they may be invalid. */
  credentials: '' | 'token' | 'certificate';
  /** The roles that have each permission, weakest first. */
  roles: Record<string, string[]>;
}

interface Schema {
  services: { name: string; comment: string; methods: SchemaMethod[] }[];
  messages: Record<string, { comment: string; fields: SchemaField[] }>;
  enums: Record<string, string[] | undefined>;
}

interface SchemaMethod {
  name: string;
  comment: string;
  input: string;
  output: string;
  serverStreaming: boolean;
  clientStreaming: boolean;
  readOnly: boolean;
}

interface SchemaField {
  name: string;
  type: string;
  repeated: boolean;
  map: boolean;
  comment: string;
}
