namespace K8sConsul.Mesh;

/// <summary>Keeps a proxy before 2.2 from passing on a header that the application takes for the payload of a verified token.</summary>
/// <remarks>
/// Such a proxy cannot remove the header, but it can deny a request that has one. So the service gets intentions that decide as its own
/// do, and that begin with such a deny for every caller.
/// </remarks>
public static class PayloadHeaderGuard
{
    /// <summary>Each source gets a permission for each spelling of each header. If that makes more, all callers are denied.</summary>
    private const int PermissionsMax = 16_384;

    private static readonly char[] _separators = ['-', '_', '.'];

    /// <param name="inputs">What a proxy gets for the service, including its intentions and those of the wildcard.</param>
    /// <param name="entries">All config entries.</param>
    /// <returns>The same list unless the intentions name a provider with such a header.</returns>
    public static IReadOnlyList<ConfigEntry> AddTo(
        IReadOnlyList<ConfigEntry> inputs, string service, bool allowsByDefault, IConfigEntries entries)
    {
        string[] headers = [.. JwtReferences.Of(inputs).Select(name => HeaderOf(name, entries)).OfType<string>()];
        if (headers.Length == 0 || !ServiceProtocols.IsHttp(entries.ProtocolOf(service)))
        {
            return inputs;
        }

        List<Intention> callers = CallersOf(service, inputs, allowsByDefault);
        int countMax = PermissionsMax / Math.Max(callers.Count, 1);
        IntentionPermission[] denials = [.. headers.SelectMany(SpellingsOf).Take(countMax + 1).Select(DenialOf)];
        var guarded = new ServiceIntentionsEntry
        {
            Name = service,
            Sources = [.. callers.Select(caller => denials.Length > countMax ? Denied(caller) : Guarded(caller, denials))],
        };

        // The wildcard's entry stays, because it still decides about the services of peers.
        return [guarded.Normalize(), .. inputs.Where(entry => entry is not ServiceIntentionsEntry || entry.Name != service)];
    }

    private static string? HeaderOf(string provider, IConfigEntries entries) =>
        JwtProvider.Find(provider, entries)?.Spec.Forwarding?.HeaderName;

    /// <summary>The intentions that take effect, and one for the callers that a default of allow admits.</summary>
    private static List<Intention> CallersOf(string service, IReadOnlyList<ConfigEntry> inputs, bool allowsByDefault)
    {
        IEnumerable<Intention> all = inputs.OfType<ServiceIntentionsEntry>().SelectMany(static entry => entry.ToIntentions());
        List<Intention> callers = [.. new IntentionSet(service, all, allowsByDefault).Effective];
        if (allowsByDefault && !callers.Exists(static caller => caller is { SourceName: MeshNames.Wildcard, SourcePeer: "" }))
        {
            callers.Add(new Intention { SourceName = MeshNames.Wildcard, Action = Intention.Allow });
        }

        return callers;
    }

    /// <summary>CGI, WSGI and PHP turn hyphens, and some of them dots, into underscores. The sequence is lazy.</summary>
    private static IEnumerable<string> SpellingsOf(string header)
    {
        int last = header.LastIndexOfAny(_separators);
        return last < 0
            ? [header]
            : SpellingsOf(header[..last]).SelectMany(start => _separators.Select(next => $"{start}{next}{header[(last + 1)..]}"));
    }

    private static IntentionPermission DenialOf(string header) =>
        new() { Action = Intention.Deny, Http = new() { Header = [new() { Name = header, Present = true }] } };

    private static IntentionSource Denied(Intention caller) =>
        new() { Name = caller.SourceName, Peer = caller.SourcePeer, Action = Intention.Deny };

    /// <summary>The proxy has no token to show for a requirement of the whole entry.</summary>
    private static IntentionSource Guarded(Intention caller, IntentionPermission[] denials)
    {
        if (caller is { Jwt.Providers.Count: > 0 } or { Permissions.Count: 0, Action: not Intention.Allow })
        {
            return Denied(caller);
        }

        IEnumerable<IntentionPermission> own = caller.Permissions.DefaultIfEmpty(new IntentionPermission { Action = Intention.Allow });
        return new IntentionSource { Name = caller.SourceName, Peer = caller.SourcePeer, Permissions = [.. denials, .. own] };
    }
}
