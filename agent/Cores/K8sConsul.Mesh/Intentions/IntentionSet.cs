namespace K8sConsul.Mesh;

/// <summary>The intentions of one destination, compiled for lookups that do not allocate. Immutable and thread-safe.</summary>
public sealed class IntentionSet
{
    private readonly Dictionary<(string Source, string Peer), SourceRules> _bySource = [];
    private readonly SourceRules _default;

    /// <summary>
    /// For a peer's service that no intention names. A local wildcard never admits it, but does restrict a default of allow: whoever
    /// denies <c>*</c> does not expect a service to be open to other clusters.
    /// </summary>
    private readonly SourceRules _peerDefault;

    /// <param name="intentions">In any order. Those of other destinations are ignored.</param>
    /// <param name="defaultAllow">The verdict when no intention or no permission matches.</param>
    public IntentionSet(string destination, IEnumerable<Intention> intentions, bool defaultAllow)
    {
        _default = _peerDefault = new SourceRules(intention: null, defaultAllow);
        foreach (Intention intention in intentions
            .Where(intention => intention.HasLocalTenancy && intention.MatchesDestination(destination))
            .OrderByDescending(static intention => Intention.PrecedenceOf(intention.SourceName, intention.DestinationName))
            .ThenBy(static intention => intention.SourceNs == MeshNames.Wildcard))
        {
            // Peerings have names in lower case, and exports find them in any spelling. A deny must do so too.
            string peer = intention.SourcePeer.ToLowerInvariant();

            // The last one is the broadest. It counts even if another local wildcard hides it, since that one must not admit a peer.
            if (defaultAllow && intention is { SourceName: MeshNames.Wildcard, SourcePeer: "" })
            {
                var wildcard = new SourceRules(intention, defaultAllow);
                _peerDefault = wildcard.Connection.Allowed ? _peerDefault : wildcard;
            }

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

    /// <summary>The result of <see cref="For"/> for a single caller. It compiles only the sources that can apply to that caller.</summary>
    public static SourceRules Find(
        string destination, IEnumerable<ServiceIntentionsEntry> entries, bool defaultAllow, string source, string peer = "")
    {
        IEnumerable<Intention> intentions = entries.SelectMany(entry => entry.OnlyFor(source).ToIntentions()).Order(Intention.ByPrecedence);
        return new IntentionSet(destination, intentions, defaultAllow).For(source, peer);
    }

    /// <param name="peer">The peering that the caller comes from; empty for any datacenter of this cluster.</param>
    public SourceRules For(string source, string peer = "")
    {
        peer = peer.ToLowerInvariant();
        if (_bySource.TryGetValue((source, peer), out SourceRules? rules) || _bySource.TryGetValue((MeshNames.Wildcard, peer), out rules))
        {
            return rules;
        }

        return peer.Length == 0 ? _default : _peerDefault;
    }
}
