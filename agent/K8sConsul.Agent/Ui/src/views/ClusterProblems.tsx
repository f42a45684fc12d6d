// What is wrong with the servers, each problem with its next step.
import type { ComponentChildren } from 'preact';
import { Notice } from '../parts/Notices';

/** Servers of release 2.0 omit the optional fields, and they are null for a server that did not respond. */
export interface Server {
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

const nearlyFull = 0.9;

/** A refusal for lack of memory counts as a current problem for this long. */
const recentRefusalMs = 5 * 60_000;

export function quorumOf(servers: Server[]): number {
  return Math.floor(servers.filter((server) => server.Voter).length / 2) + 1;
}

export function ClusterProblems({ servers }: { servers: Server[] }) {
  const problem = (kind: 'error' | 'warning', applies: (server: Server) => unknown, title: string, advice: ComponentChildren) => {
    const names = servers.filter(applies).map((server) => server.Name).join(', ');
    return names && <Notice kind={kind}><b>{title}: {names}.</b> {advice}</Notice>;
  };
  const hasLeader = servers.some((server) => server.Role === 'leader');
  return (
    <>
      {hasLeader
        ? problem('warning', (server) => server.Role === 'unknown', 'Not responding', 'Start the server again, or replace it, before another one fails.')
        : <NoLeader servers={servers} />}
      {problem('error', ({ Disk }) => Disk?.Full, 'Disk full', 'The Raft log cannot be written. Free space on the volume of the data directory, or enlarge it.')}
      {problem('error', ({ Disk }) => Disk?.Stalled && !Disk.Full, 'Disk stalled', 'Writes to the Raft log do not complete. Check the volume of the data directory.')}
      {problem('warning', isDiskNearlyFull, 'Disk nearly full', 'Free space on the volume of the data directory, or enlarge it.')}
      {problem('error', isAtMemoryLimit, 'At the memory limit', 'Writes that add data are refused. Delete data, or give the servers more memory.')}
      {problem('warning', isNearMemoryLimit, 'Near the memory limit', 'Delete data, or give the servers more memory, before writes are refused.')}
    </>
  );
}

function NoLeader({ servers }: { servers: Server[] }) {
  const silent = servers.filter((server) => server.Voter && server.Role === 'unknown').map((server) => server.Name);
  const responding = servers.filter((server) => server.Voter).length - silent.length;
  return responding >= quorumOf(servers) ? (
    <Notice kind="error">
      <b>The servers have not elected a leader.</b> An election takes a few seconds. If this lasts longer, check that the servers can reach each
      other's RPC port, and run <code>consul status</code>.
    </Notice>
  ) : (
    <Notice kind="error">
      <p>
        <b>The quorum is lost.</b> {silent.length > 0 && `Not responding: ${silent.join(', ')}. `}
        Writes fail, and these pages show the last known data.
      </p>
      <ol>
        <li>Start the missing servers with their data directories, or repair the network. They elect a leader as soon as {quorumOf(servers)} of them can reach each other.</li>
        <li>
          Only if they are lost for good: stop the remaining servers and run <code>consul operator raft recover</code>, or on Kubernetes set the
          annotation <code>k8sconsul.io/recover-quorum</code> of the <code>ConsulCluster</code> to its UID. This can lose the latest writes.
        </li>
      </ol>
    </Notice>
  );
}

function isDiskNearlyFull({ Disk }: Server): boolean {
  return !!Disk && !Disk.Full && Disk.FreeBytes < Disk.TotalBytes * (1 - nearlyFull);
}

export function isAtMemoryLimit({ Memory }: Server): boolean {
  if (!Memory) {
    return false;
  }

  const hasRefused = Memory.LastRefusal !== null && Date.now() - Date.parse(Memory.LastRefusal) < recentRefusalMs;
  return Memory.DataBytes >= Memory.DataBytesMax * (hasRefused ? nearlyFull : 1);
}

function isNearMemoryLimit(server: Server): boolean {
  return !!server.Memory && !isAtMemoryLimit(server) && server.Memory.DataBytes >= server.Memory.DataBytesMax * nearlyFull;
}
