import { apiPath, call, isTimeout, read } from '../api';
import { usePolled } from '../polled';
import { to } from '../router';
import { Notice } from './Notices';
import { RelativeTime } from './RelativeTime';

interface Leadership {
  /** Undefined if the agent did not respond in time. */
  hasLeader?: boolean;
  /** When the server last knew that its data was current. */
  currentAt?: string;
}

/** A frozen agent or a broken network gives no error, and a blocking query looks the same as when nothing changes. */
const silenceSeconds = 10;

/** A server that has restarted without a quorum refuses reads only after some seconds, which must not delay the banner. */
const ageTimeoutMs = 500;

/** A server that has restarted without a quorum does not know the age of its data, and reports nine years. */
const knownAgeMsMax = 8 * 365 * 86_400_000;

/** Says on every view that the data is stale while the datacenter has no leader, or the agent does not respond. */
export function LeaderBanner({ datacenter, isOnClusterView }: { datacenter: string; isOnClusterView: boolean }) {
  const { data } = usePolled(datacenter, (signal) => readLeadership(datacenter, signal));
  if (data && data.hasLeader === undefined) {
    return (
      <Notice kind="error">
        <b>The agent has not responded for {silenceSeconds} seconds, so this data may be out of date.</b> The page keeps retrying.
      </Notice>
    );
  }

  return !data || data.hasLeader || isOnClusterView ? null : (
    <Notice kind="error">
      <p>
        <b>{datacenter} has no leader, so this data may be out of date.</b>{' '}
        {data.currentAt && <>It was last current <RelativeTime time={data.currentAt} />. </>}
        Changes cannot be saved, and health is not updated.
      </p>
      <p><a href={to([datacenter, 'cluster'])}>See which servers are down, and what to do</a></p>
    </Notice>
  );
}

async function readLeadership(datacenter: string, signal: AbortSignal): Promise<Leadership> {
  try {
    const limited = AbortSignal.any([signal, AbortSignal.timeout(silenceSeconds * 1000)]);
    if (await read<string>(apiPath(datacenter, ['status', 'leader'], { stale: '' }), { signal: limited })) {
      return { hasLeader: true };
    }
  } catch (failure) {
    if (isTimeout(failure)) {
      return {};
    }

    throw failure;
  }

  try {
    const path = apiPath(datacenter, ['catalog', 'service', 'consul'], { stale: '' });
    const ageMs = Number((await call('GET', path, { signal: AbortSignal.timeout(ageTimeoutMs) })).headers.get('X-Consul-LastContact'));
    return ageMs > 0 && ageMs < knownAgeMsMax ? { hasLeader: false, currentAt: new Date(Date.now() - ageMs).toISOString() } : { hasLeader: false };
  } catch {
    // The banner is right without the age, and the view reports why reads fail.
    return { hasLeader: false };
  }
}
