import { useEffect, useMemo, useState } from 'preact/hooks';
import { apiPath, readForDisplay, write } from '../api';
import { useFailureTimes } from '../failureTimes';
import { healthOfNode, isNodeDown, statusOfChecks } from '../health';
import { useLive } from '../live';
import { urgency, type Check, type Node, type Service, type Session } from '../model';
import { compareNames } from '../order';
import { Checks } from '../parts/Checks';
import { DangerButton } from '../parts/Dialog';
import { Facts, Tags } from '../parts/Facts';
import { emptyText, Loaded, Notice, Trouble } from '../parts/Notices';
import { StatusMark } from '../parts/Status';
import { Table } from '../parts/Table';
import { distancesFrom, type Coordinate, type Distance } from '../roundTrips';
import { to } from '../router';
import { groupSidecars } from '../sidecars';

interface NodeServices {
  Node: Node;
  Services: Record<string, Service>;
}

export function NodeView({ datacenter, name }: { datacenter: string; name: string }) {
  const node = useLive<NodeServices | null>(apiPath(datacenter, ['catalog', 'node', name]));
  const checks = useLive<Check[]>(apiPath(datacenter, ['health', 'node', name]));
  const sessions = useLive<Session[]>(apiPath(datacenter, ['session', 'node', name]));
  const times = useFailureTimes(datacenter, { node: name }, checks.data ?? []);
  return (
    <>
      <p class="path"><a href={to([datacenter, 'nodes'])}>Nodes</a></p>
      <h1>{name}</h1>
      <Loaded live={node} missing="" needs="node:read and service:read">
        {(found) => found === null ? <p class="empty">{node.hasHidden ? 'This node is not visible to you.' : 'There is no node with this name.'}</p> : (
          <>
            {checks.data && <NodeHealth checks={checks.data} />}
            <Facts
              of={{
                Role: Object.hasOwn(found.Services, 'consul') ? <a href={to([datacenter, 'cluster'])}>Server</a> : undefined,
                Address: <code>{found.Node.Address}</code>,
                ID: found.Node.ID && <code>{found.Node.ID}</code>,
                ...found.Node.Meta,
              }}
            />
            <h2>Services</h2>
            {Object.keys(found.Services).length === 0
              ? <p class="empty">{emptyText(node, 'services', 'No services')}</p>
              : <ServicesOfNode datacenter={datacenter} services={Object.values(found.Services)} checks={checks.data ?? []} />}
            <h2>Checks</h2>
            <Loaded live={checks} missing="">{(all) => <Checks checks={all} times={times} />}</Loaded>
            <h2>Sessions</h2>
            <Trouble of={sessions} />
            {sessions.data && <Sessions datacenter={datacenter} sessions={sessions.data} />}
            <h2>Round trip times</h2>
            <RoundTrips datacenter={datacenter} name={found.Node.Node} />
          </>
        )}
      </Loaded>
    </>
  );
}

function NodeHealth({ checks }: { checks: Check[] }) {
  const health = healthOfNode(checks);
  return checks.some(isNodeDown) ? (
    <Notice kind="error">
      <b>This node is down.</b> The other agents cannot reach its agent, so none of its instances gets traffic, and the results of its checks are
      out of date. Check the machine, the agent and its gossip port. If the node is gone for good, run <code>consul force-leave</code> with its name.
    </Notice>
  ) : <p><StatusMark status={health.status} word={health.text || 'Node healthy'} /></p>;
}

/** The failing ones come first. */
function ServicesOfNode({ datacenter, services, checks }: { datacenter: string; services: Service[]; checks: Check[] }) {
  const checksById = Map.groupBy(checks, (check) => check.ServiceID);
  const rows = groupSidecars(services)
    .map(({ service, sidecarIds }) => ({
      service,
      isInMesh: sidecarIds.length > 0,
      status: statusOfChecks(['', service.ID, ...sidecarIds].flatMap((id) => checksById.get(id) ?? [])),
    }))
    .sort((a, b) => urgency[a.status] - urgency[b.status] || compareNames(a.service.Service, b.service.Service)
      || compareNames(a.service.ID, b.service.ID));
  return (
    <Table label="Services" columns={['Service', 'Health', 'ID', 'Port', 'Tags']}>
      {rows.map(({ service, isInMesh, status }) => (
        <tr key={service.ID}>
          <td class="unbroken">
            <a href={to([datacenter, 'services', service.Service])}>{service.Service}</a>
            {isInMesh && <> <span class="tag l7">in mesh</span></>}
          </td>
          <td><StatusMark status={status} /></td>
          <td><code>{service.ID}</code></td>
          <td>{service.Port || ''}</td>
          <td><Tags tags={service.Tags} most={6} /></td>
        </tr>
      ))}
    </Table>
  );
}

function Sessions({ datacenter, sessions }: { datacenter: string; sessions: Session[] }) {
  if (sessions.length === 0) {
    return <p class="empty">No sessions</p>;
  }

  return (
    <div class="scroll">
      <table>
        <thead><tr><th scope="col">Name</th><th scope="col">ID</th><th scope="col">When it ends, its locks are</th><th scope="col">TTL</th><th scope="col"><span class="hidden">Action</span></th></tr></thead>
        <tbody>
          {sessions.map((session) => (
            <tr key={session.ID}>
              <td>{session.Name || <span class="muted">none</span>}</td>
              <td><code>{session.ID}</code></td>
              <td>{session.Behavior === 'delete' ? 'deleted' : 'released'}</td>
              <td>{session.TTL || <span class="muted">none</span>}</td>
              <td>
                <DangerButton
                  label="End session"
                  question={`All locks that session ${session.Name || session.ID} holds will be ${session.Behavior === 'delete' ? 'deleted with their keys' : 'released'}.`}
                  run={async () => {
                    await write('PUT', apiPath(datacenter, ['session', 'destroy', session.ID]));
                  }}
                />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

/** How many of the nearest and farthest nodes are listed. */
const ends = 5;

/** By the network coordinates that the agents measure. Read once: they move all the time, and by little. */
function RoundTrips({ datacenter, name }: { datacenter: string; name: string }) {
  const [coordinates, setCoordinates] = useState<Coordinate[]>();
  const [error, setError] = useState('');
  useEffect(() => {
    readForDisplay<Coordinate[]>(apiPath(datacenter, ['coordinate', 'nodes']))
      .then(({ data }) => setCoordinates(data ?? []), (failure: Error) => setError(failure.message));
  }, [datacenter]);
  const distances = useMemo(() => distancesFrom(name, coordinates ?? []), [name, coordinates]);
  if (error) {
    return <p class="empty">Not known: {error}</p>;
  }

  if (distances.length === 0) {
    return <p class="empty">{coordinates ? 'No round trips have been measured yet.' : 'Loading …'}</p>;
  }

  const shown: Distance[] = distances.length <= 2 * ends ? distances : [...distances.slice(0, ends), ...distances.slice(-ends)];
  return (
    <>
      <Facts
        of={{
          Minimum: milliseconds(distances[0]!.ms),
          Median: milliseconds(distances[Math.floor(distances.length / 2)]!.ms),
          Maximum: milliseconds(distances.at(-1)!.ms),
        }}
      />
      <table class="narrow">
        <thead><tr><th scope="col">{distances.length > 2 * ends ? 'Nearest and farthest nodes' : 'Node'}</th><th scope="col">Estimate</th></tr></thead>
        <tbody>
          {shown.map((distance) => (
            <tr key={distance.node}>
              <td><a href={to([datacenter, 'nodes', distance.node])}>{distance.node}</a></td>
              <td>{milliseconds(distance.ms)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </>
  );
}

function milliseconds(ms: number): string {
  return `${ms.toFixed(ms < 10 ? 2 : 0)} ms`;
}
