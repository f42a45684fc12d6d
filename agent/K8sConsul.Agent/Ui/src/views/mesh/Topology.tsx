// A service between its callers and its upstreams. The lists hold all the information; the arrows only illustrate it.
import { useMemo, useState } from 'preact/hooks';
import { apiPath } from '../../api';
import { healthOfSummary, type Health } from '../../health';
import { useLive } from '../../live';
import { numberText, urgency, type ServiceSummary } from '../../model';
import { compareNames } from '../../order';
import { HiddenByAcls, Loaded } from '../../parts/Notices';
import { Search } from '../../parts/Search';
import { StatusIcon } from '../../parts/Status';
import { TrafficLine } from '../../parts/TrafficFigures';
import { to, useQueryValue } from '../../router';
import { healthWithCalls, isLocalService, otherServices, statusOfErrors, useTraffic, type Edge, type ServiceTraffic, type Stats } from '../../traffic';
import { addressOf, type Verdict } from './intention';
import { VerdictFilter, VerdictMark, verdictWords } from './Verdict';

interface Configured extends ServiceSummary {
  ConnectedWithGateway?: boolean;
  Intention: { Allowed: boolean; HasPermissions: boolean; HasExact: boolean };
}

/** A caller or an upstream. The configuration may not show it, for example if it calls through a transparent proxy. */
interface Neighbor {
  name: string;
  configured: Configured | undefined;
  /** Of the calls between it and the service. */
  stats: Stats | undefined;
  /** As in the list of services, so all its calls count. */
  health: Health | undefined;
}

interface ServiceTopology {
  Protocol: string;
  TransparentProxy: boolean;
  ConnectedWithGateway?: boolean;
  Upstreams: Configured[] | null;
  Downstreams: Configured[] | null;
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

export function Topology({ datacenter, name, kind, edges }: Props & { kind: string; edges: Edge[] }) {
  const live = useLive<ServiceTopology>(apiPath(datacenter, ['internal', 'ui', 'service-topology', name], { kind }));
  return (
    <Loaded live={live} missing="The servers' release has no service mesh.">
      {(topology) => (
        <>
          {topology.FilteredByACLs && !live.hasHidden && <HiddenByAcls />}
          <Picture datacenter={datacenter} name={name} topology={topology} edges={edges} />
        </>
      )}
    </Loaded>
  );
}

function Picture({ datacenter, name, topology, edges }: Props & { topology: ServiceTopology; edges: Edge[] }) {
  const [text, setText] = useQueryValue('filter');
  const [verdict, setVerdict] = useQueryValue('access');
  const services = useTraffic(datacenter).data?.Services;
  const calls = useMemo(() => new Map(services?.map((service) => [service.Name, service])), [services]);
  const select = (neighbors: Neighbor[]) => neighbors
    .filter(({ configured }) => !verdict || (configured && verdictOf(configured) === verdict))
    .filter((one) => one.name.toLowerCase().includes(text.toLowerCase()))
    .sort(byUrgency);
  const callers = select(merge(topology.Downstreams, edges.filter((edge) => edge.Destination === name), 'Source', calls));
  const upstreams = select(merge(topology.Upstreams, edges.filter((edge) => edge.Source === name), 'Destination', calls));
  const all = [...topology.Downstreams ?? [], ...topology.Upstreams ?? []];
  const middle = Math.min(Math.max(callers.length, upstreams.length, 1), centeredRowsMax) * rowHeight / 2;
  const side = { datacenter, name, middle, empty: text || verdict ? 'No match.' : 'None.' };
  return (
    <>
      <div class="filters">
        <Search label="Search callers and upstreams" value={text} onChange={setText} />
        <VerdictFilter chosen={verdict} all={all.map(verdictOf)} onChange={setVerdict} />
      </div>
      <p class="count">The connections that proxies and intentions configure in {datacenter}, with the calls of about the last minute.</p>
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

function merge(configured: Configured[] | null, edges: Edge[], end: 'Source' | 'Destination', calls: Map<string, ServiceTraffic>): Neighbor[] {
  const known = new Map(configured?.map((one) => [one.Name, one]));
  const measured = new Map(edges.map((edge) => [edge[end], edge.Stats]));
  return [...new Set([...known.keys(), ...measured.keys()])].map((name) => {
    const one = known.get(name);
    return { name, configured: one, stats: measured.get(name), health: one && healthWithCalls(healthOfSummary(one), calls.get(name)) };
  });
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
  const named = neighbors.filter((one) => one.name !== otherServices).length;
  const title = isCallers ? 'Callers' : 'Upstreams';
  const top = Math.max(0, middle - Math.max(shown.length, 1) * rowHeight / 2);
  const height = top + shown.length * rowHeight;
  return (
    <section class={title.toLowerCase()} aria-label={title} style={{ '--top': `${top}px` }}>
      <h2>{title} <span class="muted">{named < neighbors.length && 'more than '}{numberText(named)}</span></h2>
      <div class="neighbors">
        {shown.length === 0 ? <p class="empty">{empty}</p> : (
          <ul>
            {shown.map((one) => (
              <li key={one.name}>
                {one.configured && one.health
                  ? <Card datacenter={datacenter} name={name} neighbor={one.configured} health={one.health} isCaller={isCallers} />
                  : <MeasuredCard datacenter={datacenter} name={one.name} />}
                <span class={`wire ${wireOf(one)}`}>{one.stats && <TrafficLine stats={one.stats} />}</span>
              </li>
            ))}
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
            <g key={one.name} class={wireOf(one)}>
              <path d={`M0 ${start}C50 ${start} 40 ${end} ${isCallers ? 90 : 100} ${end}`} />
              {isCallers && <polygon points={`88,${end - 4} 100,${end} 88,${end + 4}`} />}
            </g>
          );
        })}
      </svg>
    </section>
  );
}

function Card({ datacenter, name, neighbor, health, isCaller }: Props & { neighbor: Configured; health: Health; isCaller: boolean }) {
  const [source, destination] = isCaller ? [neighbor.Name, name] : [name, neighbor.Name];
  const verdict = verdictOf(neighbor);
  const { HasExact } = neighbor.Intention;
  const label = `${verdictWords[verdict]}: ${HasExact ? 'open the' : 'create an'} intention from ${source} to ${destination}`;
  const intention = HasExact
    ? addressOf(datacenter, { SourceName: source, DestinationName: destination })
    : to([datacenter, 'intentions', 'create'], { source, destination });
  return (
    <div class="neighbor">
      <StatusIcon status={health.status} label={health.word} />
      <a class="name" title={neighbor.Name} href={to([datacenter, 'services', neighbor.Name, 'topology'])}>{neighbor.Name}</a>
      <a href={intention} aria-label={label} title={label}><VerdictMark verdict={verdict} /></a>
      <span class="muted">{roleOf(neighbor, isCaller)}{health.text}</span>
    </div>
  );
}

function MeasuredCard({ datacenter, name }: Props) {
  return (
    <div class="neighbor">
      {isLocalService(name)
        ? <a class="name" title={name} href={to([datacenter, 'services', name, 'topology'])}>{name}</a>
        : <span class="name" title={name}>{name || 'Clients outside the mesh'}</span>}
      <span class="muted">Known from its traffic</span>
    </div>
  );
}

/** The classes of an arrow. Its pattern is that of the intention, and errors change its colour. */
function wireOf({ configured, stats }: Neighbor): string {
  return `${configured ? verdictOf(configured) : 'allow'} ${stats ? `measured errors-${statusOfErrors(stats)}` : ''}`;
}

function roleOf(neighbor: Configured, isCaller: boolean): string {
  if (neighbor.Kind === 'api-gateway') {
    return 'API gateway, ';
  }

  if (neighbor.Kind === 'ingress-gateway') {
    return 'Ingress gateway, ';
  }

  return !isCaller && neighbor.ConnectedWithGateway ? 'Behind a gateway, ' : '';
}

function verdictOf({ Intention }: Configured): Verdict {
  return Intention.HasPermissions ? 'l7' : Intention.Allowed ? 'allow' : 'deny';
}

/** Failing calls come first, then the connections that are in use. */
function byUrgency(a: Neighbor, b: Neighbor): number {
  const errors = ({ stats }: Neighbor) => stats ? urgency[statusOfErrors(stats)] : urgency.none + 1;
  const access = ({ configured }: Neighbor) => order[configured ? verdictOf(configured) : 'allow'];
  const health = (one: Neighbor) => one.health?.rank ?? 0;
  return errors(a) - errors(b) || access(a) - access(b) || health(a) - health(b) || compareNames(a.name, b.name);
}
