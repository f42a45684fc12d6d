import { apiPath } from '../api';
import type { Diagnosis } from '../diagnosis';
import { useLive, type Live } from '../live';
import { numberText, count, type Status } from '../model';
import { compareNames, sortedByName } from '../order';
import { Facts } from '../parts/Facts';
import { Loaded } from '../parts/Notices';
import { Rows } from '../parts/Rows';
import { StatusIcon, StatusMark } from '../parts/Status';
import { RelativeTime } from '../parts/RelativeTime';
import { Table } from '../parts/Table';
import { to } from '../router';
import { DiagnosisReport } from './DiagnosisReport';

/** Servers of release 2.0 omit the optional fields, and they are null for a server that did not respond. */
interface Server {
  ID: string;
  Name: string;
  Address: string;
  Role: 'leader' | 'follower' | 'candidate' | 'unknown';
  Voter: boolean;
  Healthy: boolean;
  /** The level of Consul's API. */
  Version: string;
  Release?: string;
  Term: number;
  LastIndex: number;
  /** Entries behind the leader. */
  Lag: number;
  LastContact: string;
  Disk?: { TotalBytes: number; FreeBytes: number; Full: boolean; Stalled: boolean } | null;
  Memory?: { DataBytes: number; DataBytesMax: number; LastRefusal: string | null } | null;
}

interface Member {
  Name: string;
  Address: string;
  Status: 'alive' | 'leaving' | 'left' | 'failed';
  Suspect: boolean;
  SuspectSince: string | null;
  Release?: string;
  Version?: string;
}

interface RoleChange {
  Time: string;
  Server: string;
  Term: number;
  From: string;
  To: string;
  Reason: string;
}

interface Kubernetes {
  Phase: string;
  Step: string;
  Message: string;
  Updated: string;
  Backups: { Name: string; Time: string; Size: number }[] | null;
}

interface Cluster {
  Servers: Server[] | null;
  Members: Member[] | null;
  RoleChanges: RoleChange[] | null;
  Kubernetes: Kubernetes | null;
}

const changesShownMax = 30;

export function ClusterView({ datacenter, diagnosis }: { datacenter: string; diagnosis: Live<Diagnosis> }) {
  const live = useLive<Cluster>(apiPath(datacenter, ['operator', 'cluster']));
  return (
    <>
      <h1>Cluster</h1>
      <DiagnosisReport live={diagnosis} datacenter={datacenter} />
      <h2>Servers of {datacenter}</h2>
      <Loaded live={live} missing="The servers' release does not report this." needs="operator:read">
        {(cluster) => (
          <>
            <Summary servers={cluster.Servers ?? []} />
            <Servers datacenter={datacenter} servers={cluster.Servers ?? []} />
            {cluster.Kubernetes && <OperatorState kubernetes={cluster.Kubernetes} />}
            <RoleChanges changes={cluster.RoleChanges ?? []} />
            <Members datacenter={datacenter} members={cluster.Members ?? []} />
          </>
        )}
      </Loaded>
    </>
  );
}

/** It only counts. Whether the datacenter is well is for the diagnosis to say. */
function Summary({ servers }: { servers: Server[] }) {
  const leader = servers.find((server) => server.Role === 'leader');
  const voters = servers.filter((server) => server.Voter);
  // Health is measured against the leader, so without one it only matters who responds.
  const available = voters.filter((server) => (leader ? server.Healthy : server.Role !== 'unknown')).length;
  const quorum = Math.floor(voters.length / 2) + 1;
  const spare = available - quorum;
  return (
    <p role="status">
      <b>{leader ? `${leader.Name} is the leader.` : 'There is no leader.'}</b>{' '}
      Voting servers {leader ? 'healthy' : 'responding'}: {available} of {voters.length}.{' '}
      {!leader || spare < 0 ? `A quorum needs ${quorum}.`
        : spare === 0 ? 'If one fails, the cluster loses its quorum.'
        : `The cluster tolerates ${count(spare, 'failure')}.`}
    </p>
  );
}

function Servers({ datacenter, servers }: { datacenter: string; servers: Server[] }) {
  const hasLeader = servers.some((server) => server.Role === 'leader');
  return (
    <div class="servers">
      <Table label="Servers" columns={['Server', 'Role', 'Health', 'Raft log', 'Disk', 'Data in memory', 'Release']}>
        {sortedByName(servers, (server) => server.Name).map((server) => (
          <tr key={server.ID || server.Name}>
            <th scope="row"><a href={to([datacenter, 'nodes', server.Name])}>{server.Name}</a><small>{server.Address}</small></th>
            <td><span class={`role ${server.Role}`}>{server.Role}</span>{!server.Voter && <small>non-voter</small>}</td>
            <td>
              {server.Role === 'unknown' ? <StatusMark status="critical" word="Not responding" />
                : server.Disk?.Full ? <StatusMark status="critical" word="Disk full" />
                : server.Disk?.Stalled ? <StatusMark status="critical" word="Disk stalled" />
                : !hasLeader ? <StatusMark status="warning" word="No leader" />
                : <StatusMark status={server.Healthy ? 'passing' : 'critical'} word={server.Healthy ? 'Healthy' : 'Unhealthy'} />}
              {server.Role !== 'leader' && server.LastContact && <small>last contact {server.LastContact}</small>}
            </td>
            {server.Role === 'unknown' ? <td colSpan={3} /> : <ServerFigures server={server} />}
            <td>{releaseOf(server)}<small>API level {server.Version}</small></td>
          </tr>
        ))}
      </Table>
    </div>
  );
}

function ServerFigures({ server }: { server: Server }) {
  const { Disk, Memory } = server;
  return (
    <>
      <td>index {numberText(server.LastIndex)}<small>term {server.Term}{server.Lag > 0 && `, ${numberText(server.Lag)} behind`}</small></td>
      <td>{Disk && <>{Disk.Full ? <b class="critical">Full</b> : `${bytesText(Disk.FreeBytes)} free`}<small>of {bytesText(Disk.TotalBytes)}</small></>}</td>
      <td>
        {Memory && (
          <>
            {bytesText(Memory.DataBytes)}
            <small>limit {bytesText(Memory.DataBytesMax)}</small>
            {Memory.LastRefusal && <small>refused a write <RelativeTime time={Memory.LastRefusal} /></small>}
          </>
        )}
      </td>
    </>
  );
}

/** Agents state their release since 2.1, and only servers since then pass it on. */
function releaseOf({ Release }: { Release?: string }): string {
  return Release === undefined ? 'unknown' : Release || 'before 2.1';
}

function bytesText(bytes: number): string {
  const mebibytes = bytes / 2 ** 20;
  return mebibytes < 1024 ? `${mebibytes.toFixed(0)} MiB` : `${(mebibytes / 1024).toFixed(1)} GiB`;
}

function RoleChanges({ changes }: { changes: RoleChange[] }) {
  const newest = [...changes].sort((a, b) => Date.parse(b.Time) - Date.parse(a.Time)).slice(0, changesShownMax);
  return (
    <>
      <h2>Elections</h2>
      {newest.length === 0 ? <p class="empty">There has been no election since the servers started.</p> : (
        <ol class="changes" aria-label="Role changes, newest first">
          {newest.map((change) => (
            <li key={`${change.Time}/${change.Server}/${change.To}`}>
              <RelativeTime time={change.Time} />
              <div><b>{change.Server}</b> <span class="muted">{change.From} →</span> <span class={`role ${change.To}`}>{change.To}</span> <span class="muted">in term {change.Term}</span></div>
              <div class="reason">{change.Reason}</div>
            </li>
          ))}
        </ol>
      )}
    </>
  );
}

/** Those that need attention come first. */
function Members({ datacenter, members }: { datacenter: string; members: Member[] }) {
  const rank = (member: Member) => (member.Status === 'failed' ? 0 : member.Suspect ? 1 : member.Status === 'alive' ? 3 : 2);
  const sorted = [...members].sort((a, b) => rank(a) - rank(b) || compareNames(a.Name, b.Name));
  return (
    <>
      <h2>Members</h2>
      <p class="count">
        {count(members.filter((member) => member.Status === 'alive' && !member.Suspect).length, 'member')} alive,{' '}
        {members.filter((member) => member.Suspect).length} suspected, {members.filter((member) => member.Status === 'failed').length} failed
      </p>
      <Rows items={sorted} label="Members" keyOf={(member) => member.Name}>
        {(member) => {
          const status: Status = member.Status === 'failed' ? 'critical' : member.Suspect ? 'warning' : member.Status === 'alive' ? 'passing' : 'none';
          return (
            <>
              <StatusIcon status={status} label={member.Suspect ? 'suspected' : member.Status} />
              <a class="name" href={to([datacenter, 'nodes', member.Name])}>{member.Name}</a>
              <span class="more">
                <code>{member.Address}</code>
                {member.Version && <span>release {releaseOf(member)}, API level {member.Version}</span>}
              </span>
              <span class="figures">
                {member.Suspect ? <b class="warning">suspected{member.SuspectSince && <> <RelativeTime time={member.SuspectSince} /></>}</b> : <span>{member.Status}</span>}
              </span>
            </>
          );
        }}
      </Rows>
    </>
  );
}

function OperatorState({ kubernetes }: { kubernetes: Kubernetes }) {
  const backups = kubernetes.Backups ?? [];
  return (
    <>
      <h2>Kubernetes</h2>
      <Facts
        of={{
          Phase: kubernetes.Phase,
          'Current step': kubernetes.Step,
          Message: kubernetes.Message,
          Updated: kubernetes.Updated && <RelativeTime time={kubernetes.Updated} />,
        }}
      />
      <h3>Backups</h3>
      {backups.length === 0 ? <p class="empty">None</p> : (
        <div class="scroll">
          <table>
            <thead><tr><th scope="col">Name</th><th scope="col">Created</th><th scope="col">Size</th></tr></thead>
            <tbody>
              {backups.map((backup) => (
                <tr key={backup.Name}>
                  <th scope="row"><code>{backup.Name}</code></th>
                  <td><RelativeTime time={backup.Time} /></td>
                  <td>{(backup.Size / 1024).toLocaleString('en', { maximumFractionDigits: 0 })} KiB</td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </>
  );
}
