// Data that is read again every few seconds. Browsers open only six connections to a host, so not every read can be a blocking query.
import { useEffect, useState } from 'preact/hooks';
import { toApiError } from './api';
import { nothing, pause, untilVisible, type Live } from './live';

const intervalMs = 3000;

/** Calls `load` until `key` changes. It returns undefined if there is no such thing. */
export function usePolled<T>(key: string, load: (signal: AbortSignal) => Promise<T | undefined>): Live<T> {
  const [state, setState] = useState<{ key: string; live: Live<T> }>({ key, live: nothing });
  useEffect(() => {
    const end = new AbortController();
    void poll(load, (live) => setState({ key, live }), end.signal);
    return () => end.abort();
  }, [key]);
  return state.key === key ? state.live : nothing;
}

async function poll<T>(load: (signal: AbortSignal) => Promise<T | undefined>, report: (live: Live<T>) => void, end: AbortSignal) {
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
      await pause(intervalMs, end);
      await untilVisible(end);
    }
  }
}
