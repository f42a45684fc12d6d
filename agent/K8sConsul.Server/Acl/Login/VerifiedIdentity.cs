using System.Collections.Frozen;
using K8sConsul.Filter;

namespace K8sConsul.Server.Acl.Login;

/// <summary>The attributes that an auth method has verified. One that the credential lacks is absent.</summary>
/// <param name="Values">By name without the method's prefix: <c>team</c> for <c>value.team</c>.</param>
/// <param name="Lists">The same for attributes with several values.</param>
internal sealed record VerifiedIdentity(
    IReadOnlyDictionary<string, string> Values, IReadOnlyDictionary<string, IReadOnlyList<string>> Lists)
{
    /// <summary>
    /// The attributes that the caller may have, but that cannot be read, each with the reason. The keys have their prefix. Such an
    /// attribute must not count as absent, or <c>guest not in list.groups</c> would admit a guest.
    /// </summary>
    public IReadOnlyDictionary<string, string> Unreadable { get; init; } = FrozenDictionary<string, string>.Empty;

    /// <summary>The person or service account, for the audit log and the history of keys; empty if the credential names none.</summary>
    public string Subject { get; init; } = string.Empty;

    /// <summary>Why a term of a selector cannot be decided for this identity. Null if it can.</summary>
    public string? FaultOf(FilterTerm term) => term switch
    {
        // "list is empty" asks about all attributes, and "groups in list" about one.
        { Path: [var map], Value: null } =>
            Unreadable.FirstOrDefault(entry => entry.Key.StartsWith(map + ".", StringComparison.Ordinal)).Value,
        { Path: [var map] } => Unreadable.GetValueOrDefault($"{map}.{term.Value}"),
        _ => Unreadable.GetValueOrDefault(string.Join('.', term.Path)),
    };
}
