// Data that follows the cluster by blocking queries.
import { useLayoutEffect, useState } from 'preact/hooks';
import { bodyOf, call, hasHiddenResults, preferStale, toApiError, type ApiError } from './api';
import { takeSlot } from './connections';

export interface Live<T> {
  /** Undefined until the first answer, and when there is no such thing. */
  data?: T;
  /** Of the last answer: another one is news, even if it says the same. */
  index: number;
  isMissing: boolean;
  /** The token may not see all that there is. */
  hasHidden: boolean;
  /** Why the last call failed. Data of before stays. */
  error?: ApiError;
}

/** An endpoint whose responses can hold only what has changed. */
export interface Feed<T, Body> {
  /** Query parameters that tell the server what the page already has. */
  query: (data: T | undefined) => string;
  isPartial: (body: Body) => boolean;
  merge: (data: T | undefined, body: Body) => T;
}

export const nothing: Live<never> = { index: 0, isMissing: false, hasHidden: false };

/** Below the idle time-outs of usual proxies. */
const waitSeconds = 50;

/** A response that takes longer is lost, for example with a connection that broke without a reset. */
const timeoutMs = 2 * waitSeconds * 1000;

/** Between two answers, for a cluster that changes all the time. */
const restMs = 250;

/** An election takes about this long. */
const retryMsMax = 2000;

/** Between two reads that do not block. */
export const pollMs = 3000;

/** A path without `index`; null reads nothing. */
export function useLive<T>(path: string | null): Live<T> {
  return useFeed<T, T>(path, { query: () => '', isPartial: () => false, merge: (_, body) => body });
}

export function useFeed<T, Body>(path: string | null, feed: Feed<T, Body>): Live<T> {
  const [state, setState] = useState<{ path: string | null; live: Live<T> }>({ path: null, live: nothing });
  // Asks before the browser paints: an ordinary effect would wait for that first.
  useLayoutEffect(() => {
    const end = new AbortController();
    if (path !== null) {
      void follow(path, feed, (live) => setState({ path, live }), end.signal);
    }

    return () => end.abort();
  }, [path]);
  return state.path === path ? state.live : nothing;
}

async function follow<T, Body>(path: string, feed: Feed<T, Body>, report: (live: Live<T>) => void, end: AbortSignal): Promise<void> {
  let index = 0;
  let retryMs = 500;
  let last: Live<T> = nothing;
  while (!end.aborted) {
    await untilVisible(end);
    const request = abortWhenHidden(end);

    // After an error the read does not block, so that the notice disappears as soon as the cause does.
    const wantsToBlock = index > 0 && !last.error;
    const releaseSlot = wantsToBlock ? takeSlot(timeoutMs, request.abort) : undefined;
    try {
      if (wantsToBlock && !releaseSlot) {
        await pause(pollMs, request.signal);
      }

      const wait = releaseSlot ? `&index=${index}&wait=${waitSeconds}s` : '';
      const signal = AbortSignal.any([request.signal, AbortSignal.timeout(timeoutMs)]);
      const response = await call('GET', preferStale(path) + feed.query(last.data) + wait, { signal });
      const next = Number(response.headers.get('X-Consul-Index') ?? 0);
      const hasHidden = hasHiddenResults(response);

      // A response with the same index counts too, because the token's rights may have changed.
      if (response.status === 404) {
        last = { index: next, isMissing: true, hasHidden };
      } else {
        const body: Body = await bodyOf<Body>(path, response);
        const stillHidden: boolean = feed.isPartial(body) && last.hasHidden;
        last = { index: next, isMissing: false, hasHidden: hasHidden || stillHidden, data: feed.merge(last.data, body) };
      }

      report(last);

      // An index that fell is of a restored state; one of 0 cannot be waited for.
      index = next < index ? 0 : next;
      retryMs = 500;
      await pause(index > 0 ? restMs : pollMs, end);
    } catch (failure) {
      if (end.aborted) {
        return;
      }

      if (!request.signal.aborted) {
        last = { ...last, error: toApiError(failure) };
        report(last);
        await pause(retryMs, end);
        retryMs = Math.min(retryMs * 2, retryMsMax);
      }
    } finally {
      releaseSlot?.();
      request.release();
    }
  }
}

/** A tab that nobody sees must leave its connections to the others. */
function abortWhenHidden(end: AbortSignal): { signal: AbortSignal; abort: () => void; release: () => void } {
  const request = new AbortController();
  const abort = () => {
    if (end.aborted || document.hidden) {
      request.abort();
    }
  };
  end.addEventListener('abort', abort);
  document.addEventListener('visibilitychange', abort);
  return {
    signal: request.signal,
    abort: () => request.abort(),
    release: () => {
      end.removeEventListener('abort', abort);
      document.removeEventListener('visibilitychange', abort);
    },
  };
}

export function untilVisible(end: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const look = () => {
      if (!document.hidden || end.aborted) {
        document.removeEventListener('visibilitychange', look);
        end.removeEventListener('abort', look);
        resolve();
      }
    };
    document.addEventListener('visibilitychange', look);
    end.addEventListener('abort', look);
    look();
  });
}

export function pause(ms: number, end: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      clearTimeout(timer);
      end.removeEventListener('abort', done);
      resolve();
    };
    const timer = setTimeout(done, ms);
    end.addEventListener('abort', done);
  });
}
