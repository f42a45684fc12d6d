// The instances of a service, grouped by what fails on them. Each instance is in one group.
import { isMaintenance, isNodeDown, statusOfChecks } from './health';
import { urgency, type Check, type Status } from './model';
import { compareNames } from './order';
import type { MeshInstance } from './sidecars';
import type { Finding } from './traffic';

export interface InstanceState {
  status: Status;
  /** The word for the status, where the usual one would mislead. */
  word?: string;
  /** The failing check that explains the status. */
  check?: Check;
}

export interface InstanceGroup {
  key: string;
  status: Status;
  word: string | undefined;
  /** Empty where the word says it all. */
  checkName: string;
  rows: { instance: MeshInstance; check: Check | undefined }[];
}

/** `findings` are those that may explain why calls to the service fail. */
export function stateOf(instance: MeshInstance, findings: readonly Finding[]): InstanceState {
  const { Checks: checks } = instance;
  const status = statusOfChecks(checks);

  // The other checks of a node that is down are not updated any more.
  const nodeDown = checks.find(isNodeDown);
  if (nodeDown) {
    return { status: 'critical', word: 'Node down', check: nodeDown };
  }

  const check = checks.find(isMaintenance) ?? checks.find((one) => one.Status === status && status !== 'passing');
  if (check) {
    return { status, check };
  }

  const proxyId = (instance.Sidecar ?? instance.Service).ID;
  const finding = findings.find(({ Cases }) => Cases.some((one) => one.Node === instance.Node.Node && one.ProxyId === proxyId));
  return finding ? { status: 'warning', word: finding.Degrades ? 'Proxy has a problem' : 'Calls fail' } : { status };
}

/** The most urgent group comes first, and of those the largest. The instances keep their order. */
export function groupInstances(instances: readonly MeshInstance[], findings: readonly Finding[]): InstanceGroup[] {
  const groups = new Map<string, InstanceGroup>();
  for (const instance of instances) {
    const { status, word, check } = stateOf(instance, findings);
    const checkName = check && !word && status !== 'maintenance' ? sharedName(check, instance) : '';
    const key = `${status}/${word ?? ''}/${checkName}`;
    const group = groups.get(key) ?? { key, status, word, checkName, rows: [] };
    group.rows.push({ instance, check });
    groups.set(key, group);
  }

  return [...groups.values()].sort((a, b) => urgency[a.status] - urgency[b.status] || b.rows.length - a.rows.length || compareNames(a.key, b.key));
}

/** A name such as "Connect Sidecar Aliasing web-1" would give each instance a group of its own, so the ID is left out. */
function sharedName(check: Check, { Service: service }: MeshInstance): string {
  const name = check.Name || check.CheckID;
  return service.ID === service.Service ? name : name.replace(/[^\s:'"]+/g, (word) => (word === service.ID ? '…' : word));
}
