// A service between its callers and its upstreams. The lists hold all the information; the arrows only illustrate it.
import { useState } from 'preact/hooks';
import { apiPath } from '../../api';
import { healthOfSummary } from '../../health';
import { useLive } from '../../live';
import { compareText, numberText, type ServiceSummary } from '../../model';
import { HiddenByAcls, Loaded } from '../../parts/Notices';
import { Search } from '../../parts/Search';
import { StatusIcon } from '../../parts/Status';
import { to, useQueryValue } from '../../router';
import { addressOf, type Verdict } from './intention';
import { VerdictFilter, VerdictMark, verdictWords } from './Verdict';

interface Neighbor extends ServiceSummary {
  ConnectedWithGateway?: boolean;
  Intention: { Allowed: boolean; HasPermissions: boolean; HasExact: boolean };
}

interface ServiceTopology {
  Protocol: string;
  TransparentProxy: boolean;
  ConnectedWithGateway?: boolean;
  Upstreams: Neighbor[] | null;
  Downstreams: Neighbor[] | null;
  FilteredByACLs: boolean;
}

/** In pixels, as in style.css. With rows of one height, the arrows need no measuring. */
const rowHeight = 68;

const firstRows = 8;
const moreRows = 50;

/** The service stays in view beside a long list. */
const centeredRowsMax = 6;

const order: Record<Verdict, number> = { deny: 0, l7: 1, allow: 2 };

interface Props {
  datacenter: string;
  name: string;
}

export function Topology({ datacenter, name, kind }: Props & { kind: string }) {
  const live = useLive<ServiceTopology>(apiPath(datacenter, ['internal', 'ui', 'service-topology', name], { kind }));
  return (
    <Loaded live={live} missing="The servers' release has no service mesh.">
      {(topology) => (
        <>
          {topology.FilteredByACLs && !live.hasHidden && <HiddenByAcls />}
          <Picture datacenter={datacenter} name={name} topology={topology} />
        </>
      )}
    </Loaded>
  );
}

function Picture({ datacenter, name, topology }: Props & { topology: ServiceTopology }) {
  const [text, setText] = useQueryValue('filter');
  const [verdict, setVerdict] = useQueryValue('access');
  const select = (neighbors: Neighbor[] | null) => (neighbors ?? [])
    .filter((one) => (!verdict || verdictOf(one) === verdict) && one.Name.toLowerCase().includes(text.toLowerCase()))
    .sort(byUrgency);
  const callers = select(topology.Downstreams);
  const upstreams = select(topology.Upstreams);
  const all = [...topology.Downstreams ?? [], ...topology.Upstreams ?? []];
  const middle = Math.min(Math.max(callers.length, upstreams.length, 1), centeredRowsMax) * rowHeight / 2;
  const side = { datacenter, name, middle, empty: text || verdict ? 'No match.' : 'None.' };
  return (
    <>
      <div class="filters">
        <Search label="Search callers and upstreams" value={text} onChange={setText} />
        <VerdictFilter chosen={verdict} all={all.map(verdictOf)} onChange={setVerdict} />
      </div>
      <p class="count">These connections are configured by proxies and intentions in {datacenter}. They are not measured traffic.</p>
      <div class="topology" style={{ '--middle': `${middle}px` }}>
        <Side {...side} neighbors={callers} isCallers />
        <p class="subject">
          <b title={name}>{name}</b>
          <span class="muted">
            {topology.Protocol}{topology.TransparentProxy && ', transparent proxy'}{topology.ConnectedWithGateway && ', behind a gateway'}
          </span>
        </p>
        <Side {...side} neighbors={upstreams} isCallers={false} />
      </div>
    </>
  );
}

interface SideProps extends Props {
  neighbors: Neighbor[];
  isCallers: boolean;
  /** Where the arrows meet the service, in pixels from the top of the list. */
  middle: number;
  empty: string;
}

function Side({ datacenter, name, neighbors, isCallers, middle, empty }: SideProps) {
  const [limit, setLimit] = useState(firstRows);
  const shown = neighbors.slice(0, limit);
  const title = isCallers ? 'Callers' : 'Upstreams';
  const top = Math.max(0, middle - Math.max(shown.length, 1) * rowHeight / 2);
  const height = top + shown.length * rowHeight;
  return (
    <section class={title.toLowerCase()} aria-label={title} style={{ '--top': `${top}px` }}>
      <h2>{title} <span class="muted">{numberText(neighbors.length)}</span></h2>
      <div class="neighbors">
        {shown.length === 0 ? <p class="empty">{empty}</p> : (
          <ul>
            {shown.map((one) => <Card key={one.Name} datacenter={datacenter} name={name} neighbor={one} isCaller={isCallers} />)}
          </ul>
        )}
        {neighbors.length > limit && (
          <button type="button" onClick={() => setLimit(limit + moreRows)}>Show {Math.min(neighbors.length - limit, moreRows)} more</button>
        )}
      </div>
      <svg class="arrows" viewBox={`0 0 100 ${height}`} height={height} preserveAspectRatio="none" aria-hidden="true">
        {shown.map((one, at) => {
          const atNeighbor = top + (at + 0.5) * rowHeight;
          const atService = middle + ((at + 0.5) / shown.length - 0.5) * (rowHeight - 8);
          const [start, end] = isCallers ? [atNeighbor, atService] : [atService, atNeighbor];
          return (
            <g key={one.Name} class={verdictOf(one)}>
              <path d={`M0 ${start}C50 ${start} 45 ${end} 94 ${end}`} />
              <polygon points={`93,${end - 4} 100,${end} 93,${end + 4}`} />
            </g>
          );
        })}
      </svg>
    </section>
  );
}

function Card({ datacenter, name, neighbor, isCaller }: Props & { neighbor: Neighbor; isCaller: boolean }) {
  const [source, destination] = isCaller ? [neighbor.Name, name] : [name, neighbor.Name];
  const verdict = verdictOf(neighbor);
  const health = healthOfSummary(neighbor);
  const { HasExact } = neighbor.Intention;
  const label = `${verdictWords[verdict]}: ${HasExact ? 'open the' : 'create an'} intention from ${source} to ${destination}`;
  const intention = HasExact
    ? addressOf(datacenter, { SourceName: source, DestinationName: destination })
    : to([datacenter, 'intentions', 'create'], { source, destination });
  return (
    <li>
      <StatusIcon status={health.status} label={health.word} />
      <div>
        <a class="name" title={neighbor.Name} href={to([datacenter, 'services', neighbor.Name, 'topology'])}>{neighbor.Name}</a>
        <span class="muted">{roleOf(neighbor, isCaller)}{health.text}</span>
      </div>
      <a href={intention} aria-label={label} title={label}><VerdictMark verdict={verdict} /></a>
    </li>
  );
}

function roleOf(neighbor: Neighbor, isCaller: boolean): string {
  if (neighbor.Kind === 'api-gateway') {
    return 'API gateway, ';
  }

  if (neighbor.Kind === 'ingress-gateway') {
    return 'Ingress gateway, ';
  }

  return !isCaller && neighbor.ConnectedWithGateway ? 'Behind a gateway, ' : '';
}

function verdictOf({ Intention }: Neighbor): Verdict {
  return Intention.HasPermissions ? 'l7' : Intention.Allowed ? 'allow' : 'deny';
}

function byUrgency(a: Neighbor, b: Neighbor): number {
  return order[verdictOf(a)] - order[verdictOf(b)]
    || healthOfSummary(a).rank - healthOfSummary(b).rank
    || compareText(a.Name, b.Name);
}
