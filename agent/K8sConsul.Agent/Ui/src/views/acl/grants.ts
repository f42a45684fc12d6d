// Everything that gives rights to a token or role.

/** A reference to a policy or role. */
export interface Link {
  ID: string;
  Name: string;
}

export interface ServiceIdentity {
  ServiceName: string;
  Datacenters?: string[] | null;
}

export interface NodeIdentity {
  NodeName: string;
  Datacenter: string;
}

export interface TemplatedPolicy {
  TemplateName: string;
  /** Servers spell the variable in either way. */
  TemplateVariables?: { Name?: string; name?: string } | null;
  Datacenters?: string[] | null;
}

export interface Grants {
  Policies?: Link[] | null;
  Roles?: Link[] | null;
  ServiceIdentities?: ServiceIdentity[] | null;
  NodeIdentities?: NodeIdentity[] | null;
  TemplatedPolicies?: TemplatedPolicy[] | null;
}

export function serviceLabel(identity: ServiceIdentity): string {
  return identity.ServiceName + scope(identity.Datacenters);
}

export function nodeLabel(identity: NodeIdentity): string {
  return identity.NodeName + scope([identity.Datacenter]);
}

export function templateLabel(policy: TemplatedPolicy): string {
  const name = policy.TemplateVariables?.Name ?? policy.TemplateVariables?.name;
  return policy.TemplateName + (name ? `: ${name}` : '') + scope(policy.Datacenters);
}

/** For lists and their search. */
export function grantLabels(grants: Grants): string[] {
  return [
    ...[...(grants.Policies ?? []), ...(grants.Roles ?? [])].map((link) => link.Name),
    ...(grants.ServiceIdentities ?? []).map((identity) => `service: ${serviceLabel(identity)}`),
    ...(grants.NodeIdentities ?? []).map((identity) => `node: ${nodeLabel(identity)}`),
    ...(grants.TemplatedPolicies ?? []).map(templateLabel),
  ];
}

function scope(datacenters: string[] | null | undefined): string {
  return datacenters?.length ? ` (${datacenters.join(', ')})` : '';
}
