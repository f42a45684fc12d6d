// What the proxies report about one service: a summary above all its tabs, and the tab with the details.
import type { Live } from '../../live';
import { count, numberText } from '../../model';
import { Facts } from '../../parts/Facts';
import { Loaded, Notice } from '../../parts/Notices';
import { TimeSince } from '../../parts/RelativeTime';
import { SuccessRate, TrafficTable, type TrafficRow } from '../../parts/TrafficFigures';
import { to } from '../../router';
import {
  callersViewOf, errorShareOf, failuresText, isFailing, isLocalService, isRouterRoute, latencyText, percentText, periodText, rateText,
  statusOfErrors, sumOf, type Edge, type Finding, type RouteTraffic, type Stats, type Traffic,
} from '../../traffic';

/** `consul status` has the others. */
const casesShownMax = 3;

interface Props {
  datacenter: string;
  name: string;
  traffic: Live<Traffic>;
}

/** Renders nothing for a service without traffic or findings. The figures already show the findings about calls that do not degrade. */
export function TrafficSummary({ name, traffic: { data } }: Omit<Props, 'datacenter'>) {
  const calls = data?.Services.find((service) => service.Name === name);
  const seenByCallers = calls && callersViewOf(calls);
  return (
    <>
      {seenByCallers && <Vitals label="Recent traffic as callers see it" title="Success for callers" stats={seenByCallers} />}
      {calls?.Stats && <Vitals label="Recent traffic" title={seenByCallers ? 'Success at its proxies' : 'Success rate'} stats={calls.Stats} />}
      {data?.Findings.filter((finding) => finding.Degrades).map((finding) => <FindingNotice key={finding.Name} finding={finding} />)}
    </>
  );
}

function Vitals({ label, title, stats }: { label: string; title: string; stats: Stats }) {
  return (
    <section class="vitals" aria-label={label}>
      <Facts
        of={{
          [title]: <SuccessRate stats={stats} />,
          Rate: rateText(stats),
          'Latency p50': latencyText(stats, 'P50'),
          p95: latencyText(stats, 'P95'),
          p99: latencyText(stats, 'P99'),
          [`Last ${periodText(stats)}`]: [count(stats.Calls, 'call'), failuresText(stats)].filter(Boolean).join(', '),
        }}
      />
    </section>
  );
}

/** Names the subsets, and the other services, to which the routing of a service sends calls that fail. The worst come first. */
export function FailingTargets({ datacenter, name, routes }: { datacenter: string; name: string; routes: RouteTraffic[] }) {
  const byTarget = new Map<string, RouteTraffic[]>();
  for (const row of routes.filter(({ Source, Destination, Target, Subset }) => !Source && Destination === name && (Subset || Target !== name))) {
    const title = row.Subset ? `${row.Target}, subset ${row.Subset}` : row.Target;
    byTarget.set(title, [...byTarget.get(title) ?? [], row]);
  }

  const failing = [...byTarget]
    .map(([title, rows]) => ({ title, stats: sumOf(rows)! }))
    .filter(({ stats }) => isFailing(stats))
    .sort((a, b) => errorShareOf(b.stats) - errorShareOf(a.stats));
  return failing.length === 0 ? null : (
    <Notice kind={statusOfErrors(failing[0]!.stats) === 'critical' ? 'error' : 'warning'}>
      {failing.slice(0, casesShownMax).map(({ title, stats }) => (
        <span key={title}>{percentText(errorShareOf(stats))} of the calls to <b>{title}</b> failed in the last {periodText(stats)}.{' '}</span>
      ))}
      {failing.length > casesShownMax && `Calls to ${count(failing.length - casesShownMax, 'more target')} failed too. `}
      <a href={to([datacenter, 'services', name, 'routing'])}>See the routes</a>
    </Notice>
  );
}

function FindingNotice({ finding: { Summary, Advice, Count, HasMore, Cases } }: { finding: Finding }) {
  const shown = Cases.slice(0, casesShownMax);
  return (
    <Notice kind="error">
      <p><b>{Summary}</b> {Advice}</p>
      <ul>
        {shown.map(({ Node, ProxyId, Subject, Error, Seconds }) => (
          <li>
            {ProxyId || 'A proxy'}{Node && ` on ${Node}`}{Subject && ` (${Subject})`}, for <TimeSince time={Date.now() - Seconds * 1000} />
            {Error && <>: <code>{Error}</code></>}
          </li>
        ))}
        {Count > shown.length && <li>and {HasMore && 'at least '}{numberText(Count - shown.length)} more</li>}
      </ul>
    </Notice>
  );
}

export function TrafficTab({ datacenter, name, traffic }: Props) {
  return (
    <Loaded live={traffic} missing="The servers' release does not measure traffic." needs="service:read">
      {({ Settling, Edges, Routes }) => {
        const edgeRow = (other: string, { Stats }: Edge) =>
          ({ cells: [<ServiceName datacenter={datacenter} name={other} />], stats: Stats });
        const callers = Edges.filter((edge) => edge.Destination === name).map((edge) => edgeRow(edge.Source, edge));
        const upstreams = Edges.filter((edge) => edge.Source === name).map((edge) => edgeRow(edge.Destination, edge));
        const isRouted = Routes.some((row) => row.Route || row.Subset || row.Target !== row.Destination);
        const routes = isRouted ? Routes.map((row) => routeRow(datacenter, row)) : [];
        return (
          <>
            <p class="count">
              {Edges.length + Routes.length > 0 ? 'The calls of about the last minute, between services that you can read.'
                : 'No proxy has reported a call in the last minute. Only calls through the mesh or a gateway are measured.'}
              {Settling && ' The leader is new, so some reports may still be missing.'}
            </p>
            <Section title="Callers" columns={['Caller']} rows={callers} />
            <Section title="Routes and subsets" columns={['Route', 'Target']} rows={routes} />
            <Section title="Upstreams" columns={['Upstream']} rows={upstreams} />
          </>
        );
      }}
    </Loaded>
  );
}

function Section({ title, columns, rows }: { title: string; columns: string[]; rows: TrafficRow[] }) {
  return rows.length === 0 ? null : <><h2>{title}</h2><TrafficTable label={title} columns={columns} rows={rows} /></>;
}

function routeRow(datacenter: string, { Source, Route, Target, Subset, Stats }: RouteTraffic): TrafficRow {
  const route = Route === '' ? 'Default route'
    : Source ? Route
    : isRouterRoute(Route) ? `Route ${Number(Route) + 1}`
    : `Gateway route ${Route}`;
  return { cells: [route, <><ServiceName datacenter={datacenter} name={Target} />{Subset && `, subset ${Subset}`}</>], stats: Stats };
}

function ServiceName({ datacenter, name }: { datacenter: string; name: string }) {
  return isLocalService(name)
    ? <a href={to([datacenter, 'services', name, 'traffic'])}>{name}</a>
    : <>{name || 'Clients outside the mesh'}</>;
}
