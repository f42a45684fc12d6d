import type { FailureTimes } from '../failureTimes';
import { isMaintenance } from '../health';
import { toStatus, type Check } from '../model';
import { compareNames } from '../order';
import { TimeSince } from './RelativeTime';
import { StatusMark } from './Status';

const order = ['critical', 'warning', 'passing'];

/** Checks with their outputs, the worst first. */
export function Checks({ checks, times }: { checks: readonly Check[]; times: FailureTimes }) {
  if (checks.length === 0) {
    return <p class="empty">No checks</p>;
  }

  const sorted = [...checks].sort((a, b) => order.indexOf(a.Status) - order.indexOf(b.Status) || compareNames(a.Name, b.Name));
  return (
    <ul class="checks">
      {sorted.map((check) => (
        <li key={`${check.Node}/${check.CheckID}`} class={`check ${toStatus(check.Status)}`}>
          <div>
            <StatusMark status={isMaintenance(check) ? 'maintenance' : toStatus(check.Status)} />
            <Duration of={check} times={times} />
          </div>
          <div>
            <b>{check.Name}</b>
            <span class="muted"> {check.ServiceName ? `of ${check.ServiceID}` : 'of the node'}{check.Type ? `, ${check.Type}` : ''}</span>
            {check.Notes && <p>{check.Notes}</p>}
            {check.Output && <pre tabindex={0} aria-label={`Output of ${check.Name}`}>{check.Output}</pre>}
          </div>
        </li>
      ))}
    </ul>
  );
}

export function Duration({ of, times }: { of: Check; times: FailureTimes }) {
  const time = times(of);
  return time ? <span class="since"> for {time.isMinimum && 'at least '}<TimeSince time={time.since} /></span> : null;
}
