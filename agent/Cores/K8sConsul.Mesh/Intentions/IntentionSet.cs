namespace K8sConsul.Mesh;

/// <summary>The intentions of one destination, compiled for lookups that do not allocate. Immutable and thread-safe.</summary>
public sealed class IntentionSet
{
    private readonly Dictionary<(string Source, string Peer), SourceRules> _bySource = [];
    private readonly SourceRules _default;

    /// <param name="intentions">In any order. Those of other destinations are ignored.</param>
    /// <param name="defaultAllow">The verdict when no intention or no permission matches.</param>
    public IntentionSet(string destination, IEnumerable<Intention> intentions, bool defaultAllow)
    {
        _default = new SourceRules(intention: null, defaultAllow);
        foreach (Intention intention in intentions
            .Where(intention => intention.HasLocalTenancy && intention.MatchesDestination(destination))
            .OrderByDescending(static intention => Intention.PrecedenceOf(intention.SourceName, intention.DestinationName))
            .ThenBy(static intention => intention.SourceNs == MeshNames.Wildcard))
        {
            // Peerings have names in lower case, and exports find them in any spelling. A deny must do so too.
            string peer = intention.SourcePeer.ToLowerInvariant();

            // A wildcard source hides everything of lower precedence.
            if (!_bySource.ContainsKey((MeshNames.Wildcard, peer)))
            {
                _bySource.TryAdd((intention.SourceName, peer), new SourceRules(intention, defaultAllow));
            }
        }
    }

    /// <summary>The verdict when no intention or no permission matches.</summary>
    public bool AllowsByDefault => _default.Connection.Allowed;

    /// <summary>The intentions that are not hidden by others.</summary>
    public IEnumerable<Intention> Effective => _bySource.Values.Select(static rules => rules.Connection.Intention).OfType<Intention>();

    /// <param name="peer">The peering that the caller comes from; empty for any datacenter of this cluster.</param>
    public SourceRules For(string source, string peer = "")
    {
        peer = peer.ToLowerInvariant();
        return _bySource.TryGetValue((source, peer), out SourceRules? rules) || _bySource.TryGetValue((MeshNames.Wildcard, peer), out rules)
            ? rules
            : _default;
    }
}
