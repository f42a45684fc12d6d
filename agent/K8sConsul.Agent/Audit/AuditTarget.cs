using K8sConsul.Acl;

namespace K8sConsul.Agent.Audit;

/// <summary>Something that a request names, and what the request does to it. Each text is bounded.</summary>
internal sealed record AuditTarget(string Verb, string Kind, string Name, string Id = "", string Node = "")
{
    private const int WordLengthMax = 32;
    private const int IdLengthMax = 128;
    private const int NameLengthMax = 256;

    public string Verb { get; } = TokenIdentity.Truncate(Verb, WordLengthMax);

    public string Kind { get; } = TokenIdentity.Truncate(Kind, WordLengthMax);

    public string Name { get; } = TokenIdentity.Truncate(Name, NameLengthMax);

    public string Id { get; } = TokenIdentity.Truncate(Id, IdLengthMax);

    public string Node { get; } = TokenIdentity.Truncate(Node, IdLengthMax);

    /// <summary>For a verb of a transaction, which tells whether the name is a key or a prefix.</summary>
    public static AuditTarget OfKey(string verb, string name) =>
        new(verb, verb.Contains("-tree", StringComparison.Ordinal) ? "prefix" : "key", name);
}
