// The agent's diagnosis of its own datacenter, which "consul status" prints too. The page shows it, and has no checks of its own.
import { read } from './api';
import type { Live } from './live';
import { usePolled } from './polled';
import { currentToken } from './token';

export type Severity = 'well' | 'notice' | 'unknown' | 'degraded' | 'down';

export interface Problem {
  Part: string;
  Kind: string;
  Severity: Severity;
  Symptom: string;
  /** Empty if it is not known. */
  Cause: string;
  NextStep: string;
  /** What else fails for the same cause. */
  Effects: { Part: string; Kind: string; Symptom: string }[];
}

export interface Part {
  Name: string;
  Status: Severity;
  Summary: string;
  /** Why the part was not checked; empty if it was. */
  NotChecked: string;
  /** It was not checked because the token may not see it. */
  IsDenied: boolean;
}

export interface Diagnosis {
  Status: Exclude<Severity, 'notice'>;
  Headline: string;
  Datacenter: string;
  NotChecked: string;
  /** With the notices. */
  Problems: Problem[];
  Parts: Part[];
}

/** The diagnosis has no index to wait for. */
const pauseMs = 10_000;

/** The agent responds within about six seconds, also without a leader. */
const timeoutMs = 20_000;

/** What the current token may see. There is no data after a read has failed, because an old diagnosis would pass for the present. */
export function useDiagnosis(): Live<Diagnosis> {
  const live = usePolled(currentToken()?.SecretID ?? '', readDiagnosis, 0, () => pauseMs);
  const { data, ...withoutData } = live;
  return data && live.error ? withoutData : live;
}

function readDiagnosis(signal: AbortSignal): Promise<Diagnosis | undefined> {
  return read<Diagnosis>('/v1/agent/diagnosis', { signal: AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]) });
}

export function isNotice(problem: Problem): boolean {
  return problem.Severity === 'notice';
}

/** The parts whose check has failed. A part that the token may not see is no reason to warn its user. */
export function failedParts({ Parts }: Diagnosis): Part[] {
  return Parts.filter((part) => part.NotChecked && !part.IsDenied);
}
