using K8sConsul.State.Acl;
using K8sConsul.State.Radix;
using K8sConsul.State.Watching;

namespace K8sConsul.State;

/// <summary>The access control system: who may do what.</summary>
public sealed partial class StateSnapshot
{
    /// <summary>Moves whenever what a token is granted may have changed without the token itself.</summary>
    public (int Restores, ulong Index) AclGrantsVersion =>
        (Restores, Math.Max(IndexOf(Schema.Policies), IndexOf(Schema.Roles)));

    /// <summary>The index of the last bootstrap; 0 while there was none.</summary>
    public ulong AclBootstrapIndex => IndexOf(IndexNames.AclBootstrap);

    internal RadixTree<TokenRecord> AclTokenTree => _tables.Tree(Schema.Tokens);

    private bool HasTemplatedPolicies =>
        AclBindingRules().Rules.Any(static rule => rule.BindType == BindingRuleRecord.TemplatedPolicyType)
        || AclRoles().Roles.Any(static role => role.TemplatedPolicies.Count > 0)
        || AclTokens().Tokens.Any(static token => token.TemplatedPolicies.Count > 0);

    public TokenRecord? AclTokenBySecret(string secret, WatchSet? watches = null) =>
        _tables.Get(Schema.TokensBySecret, TableKey.Exact(secret), watches);

    public (ulong Index, TokenRecord? Token) AclToken(string accessorId, WatchSet? watches = null) => Read(Schema.Tokens, accessorId, watches);

    public (ulong Index, RadixRange<TokenRecord> Tokens) AclTokens(WatchSet? watches = null) => All(Schema.Tokens, watches);

    public (ulong Index, PolicyRecord? Policy) AclPolicy(string id, WatchSet? watches = null) => Read(Schema.Policies, id, watches);

    public (ulong Index, PolicyRecord? Policy) AclPolicyByName(string name, WatchSet? watches = null) => Read(Schema.Policies, Schema.PoliciesByName, name, watches);

    public (ulong Index, RadixRange<PolicyRecord> Policies) AclPolicies(WatchSet? watches = null) => All(Schema.Policies, watches);

    public (ulong Index, RoleRecord? Role) AclRole(string id, WatchSet? watches = null) => Read(Schema.Roles, id, watches);

    public (ulong Index, RoleRecord? Role) AclRoleByName(string name, WatchSet? watches = null) => Read(Schema.Roles, Schema.RolesByName, name, watches);

    public (ulong Index, RadixRange<RoleRecord> Roles) AclRoles(WatchSet? watches = null) => All(Schema.Roles, watches);

    public (ulong Index, AuthMethodRecord? Method) AclAuthMethod(string name, WatchSet? watches = null) => Read(Schema.AuthMethods, name, watches);

    public (ulong Index, RadixRange<AuthMethodRecord> Methods) AclAuthMethods(WatchSet? watches = null) => All(Schema.AuthMethods, watches);

    public (ulong Index, BindingRuleRecord? Rule) AclBindingRule(string id, WatchSet? watches = null) => Read(Schema.BindingRules, id, watches);

    public (ulong Index, RadixRange<BindingRuleRecord> Rules) AclBindingRules(WatchSet? watches = null) => All(Schema.BindingRules, watches);

    private (ulong Index, T? Record) Read<T>(Table<T> table, string id, WatchSet? watches)
        where T : class => Read(table, table, id, watches);

    private (ulong Index, T? Record) Read<T>(Table<T> table, Lookup<T> lookup, string name, WatchSet? watches)
        where T : class => (IndexOf(table), _tables.Get(lookup, new(name), watches));

    private (ulong Index, RadixRange<T> Records) All<T>(Table<T> table, WatchSet? watches)
        where T : class => (IndexOf(table), _tables.All(table, watches));
}
