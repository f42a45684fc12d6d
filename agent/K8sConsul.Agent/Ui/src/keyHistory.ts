// Former versions of keys, as /v1/kv-history has them.
import { keyPath, read } from './api';
import type { Entry } from './model';

/** Any of these may be empty. */
export interface Author {
  AccessorID: string;
  /** Of the token. Whoever logs in can choose a part of it. */
  Description: string;
  AuthMethod: string;
  /** Verified by the auth method. */
  Subject: string;
  Node: string;
  Address: string;
}

export interface Version {
  Key: string;
  Index: number;
  Operation: 'set' | 'delete' | 'purge';
  /** A baseline is the value before the first recorded change. */
  Cause: 'request' | 'session' | 'expiry' | 'baseline';
  Time: string | null;
  Author: Author | null;
  /** It is the key's present state. */
  Latest: boolean;
}

export interface VersionPage {
  /** The rule that covers the key or folder. */
  Retention: { Prefix: string; Versions: number; MaxAge: string; CreateIndex: number; CompleteFrom: number } | null;
  /** The newest first. */
  Versions: Version[];
  Next: string;
}

/** A key as it was at an index. */
export interface Past {
  Key: string;
  /** False if its version of that time was dropped or purged. */
  Known: boolean;
  Exists: boolean;
  Value: string | null;
  Flags: string;
  TTL: string;
  Current: Entry | null;
}

export interface PastPage {
  /** False if keys may be missing. */
  Complete: boolean;
  /** Prefixes without history. */
  Excluded: string[];
  Keys: Past[];
  Next: string;
}

export const historyUnsupported = 'This agent or a server is of an older release, which has no history.';

export function historyPath(datacenter: string, key: string, query: Record<string, string> = {}): string {
  return keyPath(datacenter, key, query, 'kv-history');
}

/** The keys as they were just after `index`. */
export async function readPast(datacenter: string, key: string, index: number, query: Record<string, string>, signal: AbortSignal): Promise<PastPage> {
  const page = await read<PastPage>(historyPath(datacenter, key, { at: String(index), ...query }), { signal });
  if (!page) {
    throw new Error(historyUnsupported);
  }

  return page;
}
