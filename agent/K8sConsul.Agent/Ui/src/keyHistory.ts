// Former versions of keys, as /v1/kv-history has them.
import { ApiError, keyPath, read, readForDisplay } from './api';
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
  Message?: string;
  /** The number of versions that its change has made. A page lists only a few of them. */
  ChangeSize?: number;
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
  /** It is or was a lock or the key of a session, which a rollback leaves alone. */
  Lock?: boolean;
  /** For an undo: a later change has given the key another value. */
  Superseded?: boolean;
}

/** An earlier state: just after an index, at a time in RFC 3339, or before the change at an index. */
export type Moment = { at: number } | { time: string } | { undo: number };

export interface PastPage {
  /** The index of that state. */
  At: number;
  /** False if keys may be missing. */
  Complete: boolean;
  /** Prefixes without history. */
  Excluded: string[];
  /** For an undo: a key that was written so often since that the history no longer tells whether the change wrote it. */
  Overwritten?: string;
  /** For an undo: the index of another change that has the same message, and stays in effect. */
  SameMessageAt?: number;
  Keys: Past[];
  Next: string;
}

export const historyUnsupported = 'This agent or a server is of an older release, which has no history.';

export function historyPath(datacenter: string, key: string, query: Record<string, string> = {}): string {
  return keyPath(datacenter, key, query, 'kv-history');
}

/** A page of versions, with only a few of each change if `isBrief`. A server before release 2.4 refuses that, and then lists all. */
export async function readVersions(path: string, isBrief: boolean, signal: AbortSignal): Promise<VersionPage | undefined> {
  try {
    return (await readForDisplay<VersionPage>(isBrief ? `${path}&brief` : path, signal)).data;
  } catch (failure) {
    if (isBrief && failure instanceof ApiError && failure.status === 400) {
      return readVersions(path, false, signal);
    }

    throw failure;
  }
}

/** Only the subject is verified, so a description is marked as that of a token. */
export function authorName({ Subject, AuthMethod, Description, AccessorID, Address }: Author): string {
  return Subject ? `${Subject} (${AuthMethod})`
    : Description ? `the token "${Description}"`
    : AccessorID ? 'a token without a description'
    : Address || 'an unknown client';
}

export async function readPast(datacenter: string, key: string, moment: Moment, query: Record<string, string>, signal: AbortSignal): Promise<PastPage> {
  const when = Object.fromEntries(Object.entries(moment).map(([name, value]) => [name, String(value)]));
  const page = await read<PastPage>(historyPath(datacenter, key, { ...when, ...query }), { signal });
  if (!page) {
    throw new Error(historyUnsupported);
  }

  return page;
}
