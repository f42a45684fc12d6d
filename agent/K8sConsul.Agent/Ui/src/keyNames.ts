// The names of keys, in pages. Older servers and agents respond 404 to that, and then send all names at once.
import { keyPath, readForDisplay } from './api';
import type { Author } from './keyHistory';
import { useLive, type Live } from './live';
import { useReadOnce } from './polled';

/** The time, the author and the message are from the history. Only a token that may write the key gets the last two. */
export interface KeyDetails {
  Key: string;
  Session: string;
  Deadline: string | null;
  Time: string | null;
  Author: Author | null;
  Message: string;
}

export interface NamePage {
  Keys: string[];
  /** Only of the keys that have any. */
  Details?: KeyDetails[];
  /** In Base64. The server chooses which values are short, and older ones send none. */
  ShortValues?: { Key: string; Value: string }[];
  More: boolean;
}

/** Each change below the folder sends the page again. */
const shownNamesMax = 1000;

/** The most that a server sends in one page. */
const pageNamesMax = 10_000;

/** Follows one page of a folder's keys and folders. */
export function useFolderPage(datacenter: string, folder: string, start: { after?: string }): Live<NamePage> {
  const query = { keys: '', separator: '/' };
  const path = keyPath(datacenter, folder, { ...query, ...start, limit: String(shownNamesMax) }, 'kv-list');
  // Servers of release 2.3 refuse the details.
  const detailed = useLive<NamePage>(`${path}&details`);
  const plain = useLive<NamePage>(detailed.isMissing ? path : null);
  const page = detailed.isMissing ? plain : detailed;
  const all = useLive<string[]>(page.isMissing ? keyPath(datacenter, folder, query) : null);
  if (!page.isMissing) {
    return page;
  }

  const { data, ...rest } = all;
  return data || all.isMissing ? { ...rest, isMissing: false, data: { Keys: data ?? [], More: false } } : rest;
}

/** The names of the keys in a folder and in all folders below it. They are read once, because there may be very many. */
export function useKeysBelow(datacenter: string, folder: string | null): Live<string[]> {
  return useReadOnce(folder === null ? null : keyPath(datacenter, folder), (signal) => readNames(datacenter, folder ?? '', signal));
}

async function readNames(datacenter: string, folder: string, signal: AbortSignal): Promise<string[]> {
  const names: string[] = [];
  for (;;) {
    const after = names.at(-1);
    const query = { keys: '', limit: String(pageNamesMax), ...(after && { after }) };
    const { data: page } = await readForDisplay<NamePage>(keyPath(datacenter, folder, query, 'kv-list'), signal);
    if (!page) {
      return (await readForDisplay<string[]>(keyPath(datacenter, folder, { keys: '' }), signal)).data ?? [];
    }

    names.push(...page.Keys);
    if (!page.More) {
      return names;
    }
  }
}
