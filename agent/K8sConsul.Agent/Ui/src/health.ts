// The health of instances, services and nodes, and the words for it.
import { count, numberText, statusOf, statusOfSummary, urgency, type Check, type ServiceSummary, type Status } from './model';

/** Each instance is counted once. Those that are passing or have a warning get traffic, and are called healthy. */
export interface InstanceCounts {
  Passing: number;
  Warning: number;
  Critical: number;
  Maintenance: number;
}

/** What a list shows about a service or a node. */
export interface Health {
  status: Status;
  /** The word for the status, where the usual one would mislead. */
  word?: string;
  text: string;
  /** Lists are sorted by it, the lowest first. */
  rank: number;
}

export function isMaintenance({ CheckID, Status }: Check): boolean {
  return Status === 'critical' && (CheckID === '_node_maintenance' || CheckID.startsWith('_service_maintenance:'));
}

/** The check that the leader fails when gossip has lost a node's agent. */
export function isNodeDown({ CheckID, Status }: Check): boolean {
  return CheckID === 'serfHealth' && Status === 'critical';
}

/** Maintenance is a critical check, but somebody has chosen it. */
export function statusOfChecks(checks: readonly Check[]): Status {
  return checks.some(isMaintenance) ? 'maintenance' : statusOf(checks);
}

export function countInstances(instances: readonly { Checks: Check[] }[]): InstanceCounts {
  const counts = { Passing: 0, Warning: 0, Critical: 0, Maintenance: 0 };
  const fields = { passing: 'Passing', none: 'Passing', warning: 'Warning', critical: 'Critical', maintenance: 'Maintenance' } as const;
  for (const { Checks } of instances) {
    counts[fields[statusOfChecks(Checks)]]++;
  }

  return counts;
}

/** A service is critical only if it has no healthy instance. The less of it is healthy, the earlier it is listed. */
export function healthOfService({ Passing, Warning, Critical, Maintenance }: InstanceCounts, hasChecks: boolean): Health {
  const healthy = Passing + Warning;
  const total = healthy + Critical + Maintenance;
  const text = `${numberText(healthy)} of ${count(total, 'instance')} healthy`;
  if (healthy === 0 && (Critical > 0 || total === 0)) {
    return { status: 'critical', word: 'Down', text, rank: 0 };
  }

  if (Critical > 0 || Warning > 0) {
    return { status: 'warning', word: 'Degraded', text, rank: 1 + healthy / total };
  }

  if (Maintenance > 0) {
    return { status: 'maintenance', text, rank: 3 + healthy / total };
  }

  return hasChecks ? { status: 'passing', word: 'Healthy', text, rank: 5 } : { status: 'none', text, rank: 5 };
}

/** Servers of release 2.0 do not count instances by their health. */
export function healthOfSummary(service: ServiceSummary & { Instances?: InstanceCounts; HasChecks?: boolean }): Health {
  return service.Instances ? healthOfService(service.Instances, service.HasChecks ?? false)
    : service.InstanceCount === 0 ? { status: 'none', word: 'No instances', text: 'No instances', rank: 5 }
    : healthByChecks(service);
}

/** Consul's format counts checks, so the number of healthy instances is known only while no check is critical. */
function healthByChecks(service: ServiceSummary): Health {
  const status = statusOfSummary(service);
  const failing = service.ChecksCritical + service.ChecksWarning;
  const text = service.ChecksCritical > 0
    ? `${numberText(failing)} of ${count(failing + service.ChecksPassing, 'check')} failing`
    : `${numberText(service.InstanceCount)} of ${count(service.InstanceCount, 'instance')} healthy`;
  return { status, text, rank: urgency[status] };
}

/** Only the node's own checks count: a failing service says nothing about its node. */
export function healthOfNode(checks: readonly Check[]): Health {
  const failing = checks.filter((check) => !check.ServiceID && check.Status !== 'passing');
  const unplanned = failing.filter((check) => !isMaintenance(check));
  if (failing.some(isNodeDown)) {
    return { status: 'critical', word: 'Down', text: 'Down: agent unreachable', rank: 0 };
  }

  if (unplanned.length > 0) {
    const status = statusOf(unplanned);
    return { status, text: `${count(unplanned.length, 'node check')} failing`, rank: status === 'critical' ? 1 : 2 };
  }

  return failing.length > 0 ? { status: 'maintenance', text: 'In maintenance', rank: 3 } : { status: 'passing', text: '', rank: 5 };
}
