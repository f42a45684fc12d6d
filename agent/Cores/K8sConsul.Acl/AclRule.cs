namespace K8sConsul.Acl;

/// <summary>What rules are about. The numbers travel between agents: add new members at the end.</summary>
public enum AclResource
{
    Acl,
    Agent,
    Event,
    Intention,
    Key,
    Keyring,
    Node,
    Operator,
    Query,
    Service,
    Session,

    /// <summary>Without a rule of its own, <see cref="Operator"/> decides.</summary>
    Mesh,

    /// <inheritdoc cref="Mesh"/>
    Peering,
}

/// <summary>From nothing to everything: each includes those before it.</summary>
public enum AclAccess
{
    Deny,
    Read,

    /// <summary>Of keys, where <c>acl.enable_key_list_policy</c> tells listing from reading.</summary>
    List,
    Write,
}

/// <summary>One line of a policy: the access to a name, or to all names that begin with <see cref="Name"/>.</summary>
public readonly record struct AclRule(AclResource Resource, bool IsPrefix, string Name, AclAccess Access)
{
    /// <summary>A rule for all names of a resource, and the only kind there is for those without names.</summary>
    public static AclRule All(AclResource resource, AclAccess access) => new(resource, IsPrefix: true, string.Empty, access);

    public static AclRule One(AclResource resource, string name, AclAccess access) => new(resource, IsPrefix: false, name, access);
}
