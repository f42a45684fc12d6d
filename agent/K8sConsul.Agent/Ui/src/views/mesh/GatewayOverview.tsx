// A gateway's listeners, routes and certificates: what its config entries say, beside what its instances report.
import type { Live } from '../../live';
import { count } from '../../model';
import { compareNames } from '../../order';
import { HiddenByAcls, Loaded, Notice } from '../../parts/Notices';
import { StatusMark } from '../../parts/Status';
import { Table } from '../../parts/Table';
import { TrafficLine } from '../../parts/TrafficFigures';
import { usePolled } from '../../polled';
import { to } from '../../router';
import { percentText, sumOf, type Fact, type Traffic } from '../../traffic';
import { unmetConditions, unmetWord, type Condition } from '../configEntry';
import { matchesText, readGateway, type Gateway, type Listener, type Route, type Rule } from './gateway';

const dayMs = 86_400_000;
const expiryWarningDays = 14;

const listenerWords = { good: 'Listening', bad: 'Not listening' };
const certificateWords = { good: 'Loaded', bad: 'Not usable' };

interface Props {
  datacenter: string;
  name: string;
  gateway: Gateway;
  traffic: Traffic | undefined;
}

interface OverviewProps {
  datacenter: string;
  kind: string;
  name: string;
  traffic: Live<Traffic>;
}

export function GatewayOverview({ datacenter, kind, name, traffic }: OverviewProps) {
  const live = usePolled(`${datacenter}/${kind}/${name}`, (signal) => readGateway(datacenter, kind, name, signal));
  if (live.isMissing && traffic.data?.Instances.length) {
    return <ReportedGateway traffic={traffic.data} />;
  }

  return (
    <Loaded live={live} missing={`There is no ${kind} config entry with this name.`} needs="service:read">
      {(gateway) => {
        const props = { datacenter, name, gateway, traffic: traffic.data };
        return (
          <>
            {gateway.hasHidden && <HiddenByAcls needs="mesh:read for routes and certificates" />}
            {unmetConditions(gateway.entry).filter((condition) => !condition.Resource).map((condition) => (
              <Notice kind="error"><b>{unmetWord(condition)}:</b> {condition.Message}</Notice>
            ))}
            <p class="count">Configured by the <a href={to([datacenter, 'config', kind, name])}>{kind}</a> entry.</p>
            <Listeners {...props} />
            {kind === 'api-gateway' && <><Routes {...props} /><Certificates {...props} /></>}
          </>
        );
      }}
    </Loaded>
  );
}

/** A gateway of Kubernetes's Gateway API has no config entries, so its reports are all that is known here. */
function ReportedGateway({ traffic }: { traffic: Traffic }) {
  const named = (kind: string) => [...Map.groupBy(factsOf(traffic, (fact) => fact.Kind === kind), (fact) => fact.Name)];
  return (
    <>
      <p class="count">
        No config entry describes this gateway. On Kubernetes, <code>kubectl describe</code> says whether a route is accepted.
      </p>
      <h2>Listeners</h2>
      <Table label="Listeners" columns={['Name', 'State', 'Address']}>
        {named('listener').map(([name, facts]) => (
          <tr key={name}>
            <th scope="row">{name}</th>
            <td><State conditions={[]} facts={facts} words={listenerWords} /></td>
            <td><code>{facts[0]!.Value}</code></td>
          </tr>
        ))}
      </Table>
      <h2>Certificates</h2>
      {named('certificate').length === 0 ? <p class="empty">No listener uses a certificate.</p> : (
        <Table label="Certificates" columns={['Certificate', 'State', 'Expires']}>
          {named('certificate').map(([name, facts]) => (
            <tr key={name}>
              <th scope="row">{name}</th>
              <td><State conditions={[]} facts={facts} words={certificateWords} /></td>
              <td><Expiry facts={facts} /></td>
            </tr>
          ))}
        </Table>
      )}
    </>
  );
}

function Listeners({ datacenter, gateway: { entry }, traffic }: Props) {
  const isIngress = entry.Kind === 'ingress-gateway';
  const columns = isIngress ? ['Port', 'State', 'Protocol', 'Services'] : ['Name', 'State', 'Port', 'Protocol', 'Host name'];
  return (
    <>
      <h2>Listeners</h2>
      {!entry.Listeners?.length ? <p class="empty">No listeners</p> : (
        <Table label="Listeners" columns={columns}>
          {entry.Listeners.map((listener) => (
            <tr>
              <th scope="row">{isIngress ? listener.Port : listener.Name}</th>
              <td>
                <State
                  conditions={unmetConditions(entry).filter(({ Resource }) => Resource && Resource.SectionName === listener.Name)}
                  facts={factsOf(traffic, (fact) => fact.Kind === 'listener' && fact.Value.endsWith(`:${listener.Port}`))}
                  words={listenerWords}
                />
              </td>
              {!isIngress && <td>{listener.Port}</td>}
              <td class="unbroken">{protocolOf(listener, entry.TLS?.Enabled)}</td>
              <td>
                {!isIngress ? listener.Hostname || <span class="muted">any</span> : listener.Services?.map(({ Name, Hosts }) => (
                  <div>
                    {Name === '*' ? 'all' : <a href={to([datacenter, 'services', Name])}>{Name}</a>}
                    {!!Hosts?.length && ` at ${Hosts.join(', ')}`}
                  </div>
                ))}
              </td>
            </tr>
          ))}
        </Table>
      )}
    </>
  );
}

/** The routes that have no effect come first. */
function Routes({ datacenter, name, gateway, traffic }: Props) {
  const rows = gateway.routes
    .map((route) => ({ route, unmet: unmetConditions(route).filter(({ Resource }) => !Resource || Resource.Name === name) }))
    .sort((a, b) => b.unmet.length - a.unmet.length || compareNames(a.route.Name, b.route.Name));
  return (
    <>
      <h2>Routes</h2>
      {rows.length === 0 ? <p class="empty">No route that you can read names this gateway as a parent.</p> : (
        <Table label="Routes" columns={['Route', 'State', 'Listener', 'Host names', 'Rules', 'Traffic']}>
          {rows.map(({ route, unmet }) => {
            const stats = sumOf(traffic?.Routes.filter((row) => row.Source === name && row.Route === route.Name) ?? []);
            return (
              <tr key={`${route.Kind}/${route.Name}`}>
                <th scope="row"><a href={to([datacenter, 'config', route.Kind, route.Name])}>{route.Name}</a></th>
                <td>{unmet.length > 0 ? <Unmet conditions={unmet} /> : <StatusMark status="passing" word="Bound" />}</td>
                <td class="unbroken">{listenersOf(route, name)}</td>
                <td>{route.Hostnames?.length ? route.Hostnames.map((host) => <div>{host}</div>) : <span class="muted">any</span>}</td>
                <td class="prose">
                  {route.Kind === 'tcp-route' ? <>connections → <Backends datacenter={datacenter} rule={route} /></>
                    : route.Rules?.map((rule) => <div>{matchesText(rule)} → <Backends datacenter={datacenter} rule={rule} /></div>)}
                </td>
                <td>{stats && <TrafficLine stats={stats} />}</td>
              </tr>
            );
          })}
        </Table>
      )}
    </>
  );
}

function Backends({ datacenter, rule: { Services, Filters } }: { datacenter: string; rule: Rule }) {
  if (!Services?.length) {
    return <>{Filters?.RequestRedirect ? 'redirect' : 'no service'}</>;
  }

  // A weight of zero counts as one.
  const total = Services.reduce((sum, { Weight }) => sum + (Weight || 1), 0);
  return (
    <>
      {Services.map(({ Name, Weight }, at) => (
        <>
          {at > 0 && ', '}
          <a href={to([datacenter, 'services', Name])}>{Name}</a>{Services.length > 1 && ` (${percentText((Weight || 1) / total)})`}
        </>
      ))}
    </>
  );
}

function Certificates({ datacenter, gateway: { entry, certificates, hasHidden }, traffic }: Props) {
  const uses = (entry.Listeners ?? []).flatMap(({ Name, TLS }) => (TLS?.Certificates ?? []).map((named) => ({ listener: Name, named })));
  return (
    <>
      <h2>Certificates</h2>
      {uses.length === 0 ? <p class="empty">No listener uses TLS.</p> : (
        <Table label="Certificates" columns={['Certificate', 'State', 'Expires', 'Listeners', 'File']}>
          {[...Map.groupBy(uses, (use) => use.named.Name)].map(([name, own]) => {
            const stored = certificates.find((certificate) => certificate.Name === name);
            const facts = factsOf(traffic, (fact) => fact.Kind === 'certificate' && (fact.Name === name || fact.Name.endsWith(`/${name}`)));
            return (
              <tr key={name}>
                <th scope="row">{stored ? <a href={to([datacenter, 'config', stored.Kind, name])}>{name}</a> : name}</th>
                <td>
                  {stored || hasHidden
                    ? <State conditions={[]} facts={facts} words={certificateWords} />
                    : <StatusMark status="critical" word="No such config entry" />}
                </td>
                <td><Expiry facts={facts} /></td>
                <td>{own.map((use) => use.listener).join(', ')}</td>
                <td><code>{stored?.Certificate}</code></td>
              </tr>
            );
          })}
        </Table>
      )}
    </>
  );
}

/** Each instance reads its own file, so this is the earliest of their dates. */
function Expiry({ facts }: { facts: Fact[] }) {
  const time = Math.min(...facts.map((fact) => Date.parse(fact.Value)).filter((parsed) => parsed > 0));
  if (time === Infinity) {
    return null;
  }

  const date = new Date(time).toISOString().slice(0, 10);
  const days = Math.floor((time - Date.now()) / dayMs);
  return days < 0 ? <StatusMark status="critical" word={`Expired on ${date}`} />
    : days < expiryWarningDays ? <StatusMark status="warning" word={`${date}, in ${count(days, 'day')}`} />
    : <span class="unbroken">{date}</span>;
}

interface StateProps {
  conditions: Condition[];
  facts: NodeFact[];
  words: { good: string; bad: string };
}

/** Only a report shows that something works. */
function State({ conditions, facts, words }: StateProps) {
  const failing = facts.filter((fact) => fact.Error);
  const first = failing[0];
  if (conditions.length > 0) {
    return <Unmet conditions={conditions} />;
  }

  if (first) {
    return (
      <>
        <StatusMark status="critical" word={words.bad} />
        <small class="prose">On {first.node || 'a node'}{failing.length > 1 && ` and ${failing.length - 1} more`}: {first.Error}</small>
      </>
    );
  }

  return facts.length > 0 ? <StatusMark status="passing" word={words.good} /> : <StatusMark status="none" word="Not reported" />;
}

function Unmet({ conditions }: { conditions: Condition[] }) {
  return (
    <>
      {conditions.map((condition) => (
        <div><StatusMark status="critical" word={unmetWord(condition)} /><small class="prose">{condition.Message}</small></div>
      ))}
    </>
  );
}

interface NodeFact extends Fact {
  node: string;
}

function factsOf(traffic: Traffic | undefined, keep: (fact: Fact) => boolean): NodeFact[] {
  return (traffic?.Instances ?? []).flatMap(({ Node, Facts }) => Facts.filter(keep).map((fact) => ({ ...fact, node: Node })));
}

function protocolOf({ Protocol, TLS }: Listener, hasSharedTls = false): string {
  const hasTls = hasSharedTls || TLS?.Enabled || TLS?.Certificates?.length;
  return `${Protocol || 'tcp'}${hasTls ? ' with TLS' : ''}${TLS?.ClientCAFile ? ' and client certificates' : ''}`;
}

function listenersOf({ Parents, Kind }: Route, gateway: string): string {
  const all = `all for ${Kind === 'tcp-route' ? 'TCP' : 'HTTP'}`;
  return (Parents ?? []).filter((parent) => parent.Name === gateway).map((parent) => parent.SectionName || all).join(', ');
}
