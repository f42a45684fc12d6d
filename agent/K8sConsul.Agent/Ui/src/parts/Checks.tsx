import { isMaintenance } from '../health';
import { compareText, toStatus, type Check } from '../model';
import { StatusMark } from './Status';

const order = ['critical', 'warning', 'passing'];

/** Checks with their outputs, the worst first. */
export function Checks({ checks }: { checks: readonly Check[] }) {
  if (checks.length === 0) {
    return <p class="empty">No checks</p>;
  }

  const sorted = [...checks].sort((a, b) => order.indexOf(a.Status) - order.indexOf(b.Status) || compareText(a.Name, b.Name));
  return (
    <ul class="checks">
      {sorted.map((check) => (
        <li key={`${check.Node}/${check.CheckID}`} class={`check ${toStatus(check.Status)}`}>
          <StatusMark status={isMaintenance(check) ? 'maintenance' : toStatus(check.Status)} />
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
