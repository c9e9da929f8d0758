// The documents of Server/ConsoleApi.cs. Times are RFC 3339, and a member that is null in C# is absent.

type Tone = "good" | "notice" | "warning" | "critical" | "quiet";
type Child = Node | string | number | null | undefined | false | Child[];

interface About {
  name: string;
  isKubernetes: boolean;
  commands: Record<string, string[]>;
}

interface Status {
  cluster: Cluster;
  findings?: Finding[];
}

interface Finding {
  severity: Tone;
  sentence: string;
  advice?: string;
  command?: string;
  subject?: string;
  sql?: string;
}

interface Cluster {
  phase: string;
  message?: string;
  postgres?: number;
  epoch?: number;
  durableLsn?: string;
  copies: number;
  writeQuorum: number;
  members: Member[];
  connection?: Connection;
  streams: Stream[];
  streamsProblem?: string;
  archive?: Archive;
  history?: { window?: string; from?: string; bytes?: number; message?: string; isReported: boolean };
}

interface Connection {
  host: string;
  port: number;
  user: string;
  database: string;
  readAddress?: string;
  secret?: string;
  passFile?: string;
}

interface Member {
  name: string;
  role: string;
  state: string;
  message?: string;
  zone?: string;
  node?: string;
  restarts: number;
  lsn?: string;
  lagBytes?: number;
  lagMs?: number;
  asOf?: string;
  sessions?: number;
  disk?: { total: number; free: number; state?: string };
}

interface Stream {
  name: string;
  state: string;
  message?: string;
  database?: string;
  destination?: string;
  lagBytes?: number;
  lagSeconds?: number;
  slotWarning?: string;
  tables: { name: string; state: string; message?: string }[];
}

interface Archive {
  url?: string;
  keyFile?: string;
  from?: string;
  to?: string;
  fromLsn?: string;
  toLsn?: string;
  lagSeconds?: number;
  estimatedRestoreSeconds?: number;
  problem?: string;
}

interface Branch {
  name: string;
  parent?: string;
  state: string;
  message?: string;
  lsn?: string;
  bytes?: number;
  postgres?: number;
  created?: string;
  expires?: string;
  backup?: Archive;
}

interface Snapshot {
  name: string;
  state: string;
  time?: string;
  lsn?: string;
  message?: string;
}

interface Load {
  from: string;
  to: string;
  stepSeconds: number;
  by: string;
  average: number;
  total: (number | null)[];
  series: Series[];
  queries: Query[];
  blockers: Blocker[];
  gaps: { from: string; to: string; reason: string }[];
  instances: string[];
  warnings: string[];
  metrics?: Metrics;
}

interface Query {
  text: string;
  queryId?: string;
  database: string;
  average: number;
  waits: Record<string, number>;
  calls?: { perSecond: number; meanMs: number; meanRows: number; isPartial: boolean };
}

type MetricName = "commitsPerSecond" | "connections" | "cpuCores" | "cacheHitRatio";

interface Metrics extends Record<MetricName, (number | null)[]> {
  from: string;
  stepSeconds: number;
  callsHint?: string;
}

interface Series {
  name: string;
  average: number;
  values: (number | null)[];
  isOther: boolean;
}

interface Blocker {
  pid: number;
  user: string;
  application: string;
  state: string;
  query: string;
  blockedQuery: string;
  alsoBlocked?: string[];
  waitedSeconds: number;
  from: string;
  to: string;
}

interface Transactions {
  transactions: Transaction[];
  older?: string;
  /** They are those of the tables that have the text in their names. */
  matchesPart: boolean;
  /** Where the history begins, or why older transactions are not known. */
  note?: string;
}

interface Transaction {
  xid: number;
  time: string;
  lsn: string;
  database: string;
  rows: number;
  tables: { name: string; inserted: number; updated: number; deleted: number }[];
  dropped: string[];
  truncated: string[];
  rewritten: string[];
  droppedDatabases: string[];
  undoesAll?: number[];
  partial?: boolean;
}

interface Undo {
  time?: string;
  database?: string;
  notes: string[];
  rows: UndoRow[];
  rowCount: number;
  conflicts: UndoRow[];
  conflictCount: number;
  /** By table. */
  columns: Record<string, string[]>;
  sql?: string;
  /** Otherwise the counts are lower bounds. */
  isCounted: boolean;
}

/** What `diff` prints for the states around a commit. */
interface Diff {
  from: string;
  to: string;
  text: string;
  isWhole: boolean;
}

interface UndoRow {
  table: string;
  /** What the undo does. */
  action: "insert" | "update" | "delete";
  present: Record<string, string | null> | null;
  wanted: Record<string, string | null> | null;
  reason?: string;
}

/** The result of a request: its document, or the sentence that says why there is none. Neither while it is under way. */
interface Answer<T> {
  value?: T;
  error?: string;
}

/** What a page gets when it opens. All of it ends when the user leaves the page. */
interface Visit {
  about: About;
  signal: AbortSignal;
  /** Calls back now and at each new status. */
  onStatus(listener: (status: Answer<Status>) => void): void;
  /** Calls back now and whenever the link's query changes. */
  onQuery(listener: (query: URLSearchParams) => void): void;
}
