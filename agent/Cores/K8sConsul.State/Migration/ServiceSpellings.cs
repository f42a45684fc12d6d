using K8sConsul.Mesh;

namespace K8sConsul.State.Migration;

/// <summary>The spellings in which the catalog, config entries and intentions name each service.</summary>
public sealed class ServiceSpellings
{
    private readonly Dictionary<string, SortedSet<string>> _spellings = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> _registered = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> _destinations = new(StringComparer.Ordinal);

    public static bool IsNamedAfterService(Fields entry) => entry.Text("Kind") is ConfigEntryKinds.ServiceDefaults
        or ConfigEntryKinds.ServiceIntentions or ConfigEntryKinds.ServiceRouter or ConfigEntryKinds.ServiceSplitter
        or ConfigEntryKinds.ServiceResolver or ConfigEntryKinds.IngressGateway or ConfigEntryKinds.TerminatingGateway;

    public void AddService(Fields service)
    {
        Fields proxy = service.Map("Proxy");
        foreach (string name in (string[])[service.Text("Service"), proxy.Text("DestinationServiceName")])
        {
            _registered.Add(name);
            Add(name);
        }

        foreach (Fields upstream in proxy.Maps("Upstreams"))
        {
            if (!upstream.Has("DestinationPeer") && upstream.Text("DestinationType") != "prepared_query")
            {
                Add(upstream.Text("DestinationName"));
            }
        }
    }

    /// <summary>Adds the entry's own name, and those of the services to which it sends traffic.</summary>
    public void AddEntry(Fields entry)
    {
        if (!IsNamedAfterService(entry))
        {
            return;
        }

        if (entry.Text("Kind") == ConfigEntryKinds.ServiceIntentions)
        {
            AddDestination(entry.Text("Name"));
        }

        Fields failover = entry.Map("Failover");
        IEnumerable<Fields> targets =
        [
            entry.Map("Redirect"),
            .. entry.Maps("Splits"),
            .. entry.Maps("Routes").Select(static route => route.Map("Destination")),
            .. failover.Names.Select(failover.Map).SelectMany(static rule => rule.Maps("Targets").Append(rule)),
        ];
        foreach (Fields target in targets.Where(static target => !target.Has("Peer")))
        {
            Add(target.Text("Service"));
        }

        foreach (Fields named in entry.Maps("Listeners").Append(entry).SelectMany(static owner => owner.Maps("Services")).Append(entry))
        {
            Add(named.Text("Name"));
        }
    }

    public void AddDestination(string name)
    {
        _destinations.Add(name);
        Add(name);
    }

    /// <summary>
    /// A destination without instances may return in any spelling, and its intentions must then protect it. This adds the most likely
    /// one: lower case. Call it after all records have been added.
    /// </summary>
    public void AddLikelyDestinations()
    {
        foreach (string name in _destinations.Where(name => !_registered.Contains(name)))
        {
            Add(name.ToLowerInvariant());
        }
    }

    /// <summary>The spellings that equal the name without regard to case, in ordinal order.</summary>
    public IReadOnlyCollection<string> Of(string name) => _spellings.GetValueOrDefault(name) ?? [];

    private void Add(string name)
    {
        if (name.Length == 0)
        {
            return;
        }

        if (!_spellings.TryGetValue(name, out SortedSet<string>? spellings))
        {
            spellings = new SortedSet<string>(StringComparer.Ordinal);
            _spellings.Add(name, spellings);
        }

        spellings.Add(name);
    }
}
