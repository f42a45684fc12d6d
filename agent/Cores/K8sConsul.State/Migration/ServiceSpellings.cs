using K8sConsul.Mesh;

namespace K8sConsul.State.Migration;

/// <summary>The spellings in which the catalog, config entries and intentions name each service.</summary>
public sealed class ServiceSpellings
{
    private readonly Dictionary<string, SortedSet<string>> _spellings = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> _registered = new(StringComparer.OrdinalIgnoreCase);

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

    public void AddDestination(string name) => Add(name);

    /// <summary>The spellings that equal the name without regard to case, in ordinal order.</summary>
    public IReadOnlyCollection<string> Of(string name) => _spellings.GetValueOrDefault(name) ?? [];

    /// <summary>
    /// Like <see cref="Of"/>. A service without instances may return in any spelling, and its intentions must then protect it, so this
    /// adds the most likely one: lower case.
    /// </summary>
    public IEnumerable<string> OfDestination(string name) =>
        _registered.Contains(name) ? Of(name) : Of(name).Union([name.ToLowerInvariant()], StringComparer.Ordinal);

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
