import { problemsOf, type Diagnosis } from '../diagnosis';
import type { Live } from '../live';
import { count } from '../model';
import { to } from '../router';
import { SeverityMark } from './SeverityMark';

/** The first problem of the agent's datacenter, above every view. `datacenter` is the one that the view shows. */
export function DiagnosisBanner({ live, datacenter }: { live: Live<Diagnosis> | undefined; datacenter: string }) {
  const diagnosis = live?.data;
  const [first, ...others] = diagnosis ? problemsOf(diagnosis) : [];
  // A screen reader announces a change only in a region that was there before.
  return (
    <div aria-live="polite">
      {isUnreadable(live) && (
        <section class="banner unknown" aria-label="Diagnosis">
          <div>
            <SeverityMark severity="unknown" word="Not checked" />
            <p>The agent's diagnosis cannot be read, so problems may be hidden.</p>
            <a href={to([datacenter, 'cluster'])}>See why</a>
          </div>
        </section>
      )}
      {diagnosis && first && (
        <section class={`banner ${diagnosis.Status}`} aria-label="Diagnosis">
          <div>
            <SeverityMark severity={diagnosis.Status} word={titleOf(diagnosis)} />
            <p>
              {diagnosis.Datacenter !== datacenter && <b>This is the agent's own datacenter, not {datacenter}. </b>}
              {first.Symptom}
            </p>
            <a href={to([diagnosis.Datacenter, 'cluster'])}>
              {others.length > 0 ? `See ${count(others.length + 1, 'problem')}` : 'See what to do'}
            </a>
          </div>
        </section>
      )}
    </div>
  );
}

/** Only if the agent has answered. `LeaderBanner` reports one that does not, and a blocked route is the operator's choice. */
function isUnreadable(live: Live<Diagnosis> | undefined): boolean {
  const status = live?.error?.status ?? 0;
  return status === 429 || status >= 500;
}

/** It names the datacenter, because a bare "Degraded" would seem to be about the service or node below it. */
function titleOf({ Datacenter, Status }: Diagnosis): string {
  return `${Datacenter} is ${Status === 'unknown' ? 'not fully checked' : Status}`;
}
