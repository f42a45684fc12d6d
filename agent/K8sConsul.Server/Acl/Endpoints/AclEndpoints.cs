using K8sConsul.Server.Acl.Replication;

namespace K8sConsul.Server.Acl.Endpoints;

/// <summary><c>/v1/acl/…</c></summary>
public sealed record AclEndpoints(
    TokenEndpoints Tokens,
    LegacyTokenEndpoints LegacyTokens,
    PolicyEndpoints Policies,
    RoleEndpoints Roles,
    AuthMethodEndpoints AuthMethods,
    BindingRuleEndpoints BindingRules,
    LoginEndpoints Logins,
    AclSystemEndpoints System,
    AclReplicaEndpoints Replica);
