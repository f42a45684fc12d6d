using K8sConsul.Mesh;
using K8sConsul.Server.Catalog;
using K8sConsul.Server.MeshCatalog;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Proxies;

/// <summary>Makes a proxy's <see cref="ProxyFeed.Upstreams"/>: the shared directory, if it has one, with its own inputs applied.</summary>
/// <param name="registered">The proxy without central configuration.</param>
/// <param name="central">Null if central configuration is not merged.</param>
internal sealed class UpstreamListBuilder(ProxyInputs inputs, ServiceRecord registered, CentralConfig? central, UpstreamCompiler compiler)
{
    /// <summary>Declared upstreams come first, in the order of the registration.</summary>
    private const string DeclaredKey = "";

    /// <summary>Of the destinations that share an address, the proxy takes the first. So those that it may not call come last.</summary>
    private const string DeniedPrefix = "~";

    /// <param name="proxy">With central configuration merged.</param>
    /// <param name="held">What the proxy has. A directory that is behind only adds to it, or calls would leave in plain text.</param>
    public FeedList Build(ServiceRecord proxy, CompiledDirectories directories, FeedList held)
    {
        UpstreamDefinition[] declared = [.. proxy.Proxy?.Upstreams.Select(FeedRecords.Of) ?? []];
        var local = declared.Where(compiler.IsLocalService).Select(static own => own.DestinationName).ToHashSet(StringComparer.Ordinal);
        var byName = inputs.Upstreams.ToDictionary(static input => input.Service, StringComparer.Ordinal);
        List<(string Key, FeedItem? Item)> changes =
            [.. declared.Select(own => Change(DeclaredKey, own, byName.GetValueOrDefault(own.DestinationName)))];
        foreach (ProxyInput input in inputs.Upstreams.Where(input => input.IsImplicit && !local.Contains(input.Service)))
        {
            UpstreamRecord upstream = FeedRecords.ImplicitUpstream(input.Service);
            UpstreamDefinition definition = FeedRecords.Of(central?.Merge(registered, upstream) ?? upstream);
            changes.Add(Change(input.IsDenied ? DeniedPrefix + input.Key : input.Key, definition, input));
        }

        FeedList shared = FeedList.Empty;
        if (inputs.Directory is { } directory)
        {
            shared = directories.Get(registered, ProfileFor(string.Empty), directory).With(Sorted(Overridden(directory)));
            if (inputs.IsDirectoryBehind)
            {
                shared = shared.With(Sorted(held.All.Where(static item => item.Key != DeclaredKey).Select(AsInDirectory)));
            }

            changes.AddRange(inputs.Exceptions.Select(static name => (ProxyInput.KeyOf(ProxyInput.Upstream, name), (FeedItem?)null)));
        }

        return shared.With(Sorted(changes));
    }

    private static (string Key, FeedItem? Item)[] Sorted(IEnumerable<(string Key, FeedItem? Item)> changes) =>
        [.. changes.OrderBy(static change => change.Key, StringComparer.Ordinal)];

    /// <summary>Under the directory's key, so that the proxy's own inputs replace or exclude it.</summary>
    private static (string Key, FeedItem? Item) AsInDirectory(FeedItem item)
    {
        bool wasDenied = item.Key.StartsWith(DeniedPrefix, StringComparison.Ordinal);
        FeedItem kept = wasDenied ? new FeedItem(item.Key[DeniedPrefix.Length..], item.ToJson()) : item;
        return (kept.Key, kept);
    }

    private ServiceDefaultsEntry? OwnDefaults() => inputs.Settings.Entries.OfType<ServiceDefaultsEntry>().FirstOrDefault();

    private CallerProfile ProfileFor(string destination) =>
        new(compiler, inputs.Query.Format, central is null ? null : CallerProfile.SettingsOf(registered, OwnDefaults(), destination));

    /// <summary>The destinations of the directory for which the caller has settings of their own.</summary>
    private IEnumerable<(string Key, FeedItem? Item)> Overridden(MeshDirectory directory)
    {
        IEnumerable<string> names = OwnDefaults()?.UpstreamConfig?.Overrides.Select(static settings => settings.Name) ?? [];
        foreach (string name in names.Except(inputs.Exceptions, StringComparer.Ordinal))
        {
            if (directory.Find(name) is { } destination)
            {
                yield return (destination.Key, new FeedItem(destination.Key, ProfileFor(name).Encode(destination, directory.Defaults)));
            }
        }
    }

    private (string Key, FeedItem? Item) Change(string key, UpstreamDefinition definition, ProxyInput? input)
    {
        if (input is { IsImplicit: false, Frontends.Count: > 0 })
        {
            // A declared upstream that intentions deny leaves a shared frontend to the services that the proxy may call.
            IEnumerable<string> callable = inputs.ImplicitUpstreams.SelectMany(static other => other.Frontends);
            input = input with { Frontends = [.. input.Frontends.Except(callable, StringComparer.Ordinal)] };
        }

        return (key, new FeedItem(key, MeshJson.Serialize(compiler.Compile(definition, input, inputs.Entries))));
    }
}
