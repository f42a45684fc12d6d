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
  /** It is also among the effects of another problem. */
  IsEffect: boolean;
  /** What else fails for the same cause. */
  Effects: { Part: string; Kind: string; Symptom: string }[];
}

export interface Part {
  Name: string;
  Status: Severity;
  Summary: string;
  /** Why the part was not checked; empty if it was. */
  NotChecked: string;
}

export interface Diagnosis {
  Status: Exclude<Severity, 'notice'>;
  Headline: string;
  Datacenter: string;
  /** What only other agents know, as the end of a sentence; usually empty. */
  NotChecked: string;
  /** With the notices and the effects. */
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

/** One for each cause. A check that has failed is among them, but not one that the token may not make or an older release lacks. */
export function problemsOf({ Problems }: Diagnosis): Problem[] {
  return Problems.filter((problem) => !problem.IsEffect && problem.Severity !== 'notice');
}

export function noticesOf({ Problems }: Diagnosis): Problem[] {
  return Problems.filter((problem) => !problem.IsEffect && problem.Severity === 'notice');
}
