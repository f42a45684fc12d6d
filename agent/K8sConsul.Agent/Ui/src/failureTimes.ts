// Since when checks have been failing. The catalog has no times, so they come from an endpoint of their own.
import { useMemo } from 'preact/hooks';
import { apiPath, readForDisplay } from './api';
import type { Check } from './model';
import { usePolled } from './polled';

type CheckState = Pick<Check, 'Node' | 'CheckID' | 'Status'>;

export interface FailureTime {
  /** By the browser's clock, in milliseconds since 1970. */
  since: number;
  /** The check was already failing when the server began to follow it. */
  isMinimum: boolean;
}

/** Returns undefined for a check that passes, and if the server does not say. */
export type FailureTimes = (check: Check) => FailureTime | undefined;

/** Reads only while one of the checks fails. */
export function useFailureTimes(datacenter: string, of: { node: string } | { service: string }, checks: readonly Check[]): FailureTimes {
  const path = apiPath(datacenter, ['internal', 'ui', 'failing-checks'], of);
  const { data } = usePolled(checks.some((check) => check.Status !== 'passing') ? path : null, (signal) => readTimes(path, signal));
  return useMemo(() => (check) => data?.get(keyOf(check)), [data]);
}

async function readTimes(path: string, signal: AbortSignal): Promise<Map<string, FailureTime>> {
  const { data = [] } = await readForDisplay<(CheckState & { Seconds: number; IsMinimum?: boolean })[]>(path, signal);
  return new Map(data.map((check) => [keyOf(check), { since: Date.now() - check.Seconds * 1000, isMinimum: check.IsMinimum ?? false }]));
}

function keyOf({ Node, CheckID, Status }: CheckState): string {
  return JSON.stringify([Node, CheckID, Status]);
}
