namespace K8sConsul.Api;

/// <summary>
/// A request that an operation accepts. <c>GeneratedWriteTests</c> sends it as it is, and with values at and around the bounds in each of
/// its fields. The server itself does not use it.
/// </summary>
/// <remarks>
/// An example may assume keys below <c>app/</c> with a retention rule, and the node <c>big</c> with instances of <c>web</c>, checks and
/// sessions. All its texts may have these placeholders:
/// <list type="bullet">
/// <item><c>[new]</c> is an unused name, and <c>[uuid]</c> an unused ID.</item>
/// <item><c>[item]</c> is a name that differs in each repetition of the request, and in each copy of a list's element.</item>
/// <item><c>[argument]</c>, <c>[query.cas]</c>, <c>[body.Node]</c> and <c>[response.ID]</c> are parts of this exchange.</item>
/// <item><c>[policy.response.ID]</c> is such a part of the example with that <see cref="Name"/>, which is then sent first.</item>
/// <item><c>[holder]</c> is a session that holds locks.</item>
/// <item><c>[csr]</c> is a signing request, <c>[root]</c> a CA certificate, and <c>[jwt]</c> a JWT that <c>[jwtkey]</c> verifies.</item>
/// </list>
/// </remarks>
/// <param name="Target">What follows the route's path, with the query.</param>
public sealed record RequestExample(string Target = "", string Body = "")
{
    /// <summary>The name by which other examples refer to this one.</summary>
    public string? Name { get; init; }

    /// <summary>A type whose properties are the members of the body. They are varied too, even if <see cref="Body"/> lacks them.</summary>
    public Type? BodyType { get; init; }

    /// <summary>The names of examples that must be sent first, beside those in placeholders.</summary>
    public IReadOnlyList<string> After { get; init; } = [];

    /// <summary>The token of the request, if that is not a management token.</summary>
    public string? Token { get; init; }

    /// <summary>Members of the body that are never varied. Each member with an address that a server would call must be listed.</summary>
    public IReadOnlyList<string> Fixed { get; init; } = [];

    /// <summary>The paths that show what the request has stored. The first one shows nothing after <see cref="Deletes"/>.</summary>
    public IReadOnlyList<string> Reads { get; init; } = [];

    /// <summary>The requests that delete what this one has stored. Each is a method, a path and perhaps a body.</summary>
    public IReadOnlyList<string> Deletes { get; init; } = [];

    /// <summary>Whether the leader proposes the command after it has responded.</summary>
    public bool IsStoredLater { get; init; }
}
