// Data that is read without blocking queries. Browsers open only six connections to a host, so not every read can be one.
import { useEffect, useState } from 'preact/hooks';
import { toApiError } from './api';
import { nothing, pause, pollMs, untilVisible, type Live } from './live';

/** Returns undefined if there is no such thing. */
type Load<T> = (signal: AbortSignal) => Promise<T | undefined>;

/** The time until the next read, after one that has succeeded. */
type PauseMs<T> = (data: T | undefined) => number;

/** For a read that is costly, or whose result rarely changes. */
export const slowPollMs = 60_000;

/** Calls `load` again and again until `key` changes. The key null reads nothing. A new `revision` calls it at once. */
export function usePolled<T>(key: string | null, load: Load<T>, revision = 0, pauseMs?: PauseMs<T>): Live<T> {
  return useLoads(key, load, () => false, revision, pauseMs);
}

/** For a read that is too costly to repeat. It is repeated only until it succeeds. */
export function useReadOnce<T>(key: string | null, load: Load<T>): Live<T> {
  return useLoads(key, load, (live) => !live.error);
}

function useLoads<T>(key: string | null, load: Load<T>, isLast: (live: Live<T>) => boolean, revision = 0, pauseMs: PauseMs<T> = () => pollMs): Live<T> {
  const [state, setState] = useState<{ key: string | null; live: Live<T> }>({ key, live: nothing });
  useEffect(() => {
    const end = new AbortController();
    const report = (live: Live<T>) => {
      setState({ key, live });
      if (isLast(live)) {
        end.abort();
      }
    };
    if (key === null) {
      // Otherwise the former key would show its old data when it returns.
      setState({ key, live: nothing });
    } else {
      void poll(load, report, pauseMs, end.signal);
    }

    return () => end.abort();
  }, [key, revision]);
  return state.key === key ? state.live : nothing;
}

async function poll<T>(load: Load<T>, report: (live: Live<T>) => void, pauseMs: PauseMs<T>, end: AbortSignal) {
  let last: Live<T> = nothing;
  while (!end.aborted) {
    try {
      const data = await load(end);
      last = data === undefined ? { ...nothing, isMissing: true } : { ...nothing, data };
    } catch (failure) {
      last = { ...last, error: toApiError(failure) };
    }

    if (!end.aborted) {
      report(last);
      await pause(last.error ? pollMs : pauseMs(last.data), end);
      await untilVisible(end);
    }
  }
}
