// Data that follows the cluster by blocking queries.
import { useLayoutEffect, useState } from 'preact/hooks';
import { ApiError, bodyOf, call, messageOf } from './api';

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

const nothing: Live<never> = { index: 0, isMissing: false, hasHidden: false };

/** Below the idle time-outs of usual proxies. */
const waitSeconds = 50;

/** Between two answers, for a cluster that changes all the time. */
const restMs = 250;

/** An election takes about this long. */
const retryMsMax = 2000;

/** For answers that cannot be waited for. */
const pollMs = 5000;

/** A path without `index`; null reads nothing. */
export function useLive<T>(path: string | null): Live<T> {
  const [state, setState] = useState<{ path: string | null; live: Live<T> }>({ path: null, live: nothing });
  // Asks before the browser paints: an ordinary effect would wait for that first.
  useLayoutEffect(() => (path === null ? undefined : follow<T>(path, (live) => setState({ path, live }))), [path]);
  return state.path === path ? state.live : nothing;
}

/** Reports until the returned function is called. */
export function follow<T>(path: string, report: (live: Live<T>) => void): () => void {
  const end = new AbortController();
  void run(path, report, end.signal);
  return () => end.abort();
}

async function run<T>(path: string, report: (live: Live<T>) => void, end: AbortSignal): Promise<void> {
  let index = 0;
  let retryMs = 500;
  let last: Live<T> = nothing;
  while (!end.aborted) {
    await untilVisible(end);
    const request = abortWhenHidden(end);
    try {
      const response = await call('GET', index > 0 ? `${path}&index=${index}&wait=${waitSeconds}s` : path, { signal: request.signal });
      const isMissing = response.status === 404;
      const next = Number(response.headers.get('X-Consul-Index') ?? 0);
      if (next !== index || last.error) {
        const hasHidden = response.headers.get('X-Consul-Results-Filtered-By-ACLs') === 'true';
        last = { index: next, isMissing, hasHidden, ...(isMissing ? {} : { data: await bodyOf<T>(path, response) }) };
        report(last);
      }

      // An index that fell is of a restored state; one of 0 cannot be waited for.
      index = next < index ? 0 : next;
      retryMs = 500;
      await pause(index > 0 ? restMs : pollMs, end);
    } catch (failure) {
      if (end.aborted) {
        return;
      }

      if (!request.signal.aborted) {
        last = { ...last, error: failure instanceof ApiError ? failure : new ApiError(0, messageOf(failure)) };
        report(last);
        await pause(retryMs, end);
        retryMs = Math.min(retryMs * 2, retryMsMax);
      }
    } finally {
      request.release();
    }
  }
}

/** Browsers open six connections to a host for all tabs together. A tab that nobody sees must not hold one. */
function abortWhenHidden(end: AbortSignal): { signal: AbortSignal; release: () => void } {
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
    release: () => {
      end.removeEventListener('abort', abort);
      document.removeEventListener('visibilitychange', abort);
    },
  };
}

function untilVisible(end: AbortSignal): Promise<void> {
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

function pause(ms: number, end: AbortSignal): Promise<void> {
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
