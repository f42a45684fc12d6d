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
    /// <param name="held">What the proxy has. Unless the directory is current, it stays, or calls would leave in plain text.</param>
    public FeedList Build(ServiceRecord proxy, CompiledDirectories directories, FeedList held)
    {
        UpstreamDefinition[] declared = [.. proxy.Proxy?.Upstreams.Select(FeedRecords.Of) ?? []];
        var local = declared.Where(compiler.IsLocalService).Select(static own => own.DestinationName).ToHashSet(StringComparer.Ordinal);
        List<(string Key, FeedItem? Item)> changes =
            [.. Listed(inputs.Upstreams.Where(input => input.IsImplicit && !local.Contains(input.Service)), inputs, directories)];
        FeedList shared = FeedList.Empty;
        if (inputs.RefersToDirectory)
        {
            shared = Destinations(directories);
            if (inputs.IsDirectoryBehind)
            {
                shared = shared.With(Sorted(held.All.Where(static item => item.Key != DeclaredKey).Select(AsInDirectory)));
            }

            changes.AddRange(inputs.Exceptions.Select(static name => (ProxyInput.KeyOf(ProxyInput.Upstream, name), (FeedItem?)null)));
        }

        return WithDeclared(shared.With(Sorted(changes)), declared);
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

    /// <summary>The destinations for which the caller has settings of their own.</summary>
    private HashSet<string> OverriddenNames() =>
        new(OwnDefaults()?.UpstreamConfig?.Overrides.Select(static settings => settings.Name) ?? [], StringComparer.Ordinal);

    /// <summary>Those of the directory, or of the listing that stands in for it. Empty without either.</summary>
    private FeedList Destinations(CompiledDirectories directories)
    {
        if (inputs.Directory is { } directory)
        {
            IEnumerable<ProxyInput> overridden = OverriddenNames().Select(directory.Find).OfType<ProxyInput>();
            return directories.Get(registered, ProfileFor(string.Empty), directory)
                .With(Sorted(overridden.Select(destination => Overridden(destination, directory.Defaults))));
        }

        if (inputs.Listing is not { } listing)
        {
            return FeedList.Empty;
        }

        IEnumerable<ProxyInput> callable = listing.Upstreams.Where(static input => input is { IsImplicit: true, IsDenied: false });
        return FeedList.Empty.With(Sorted(Listed(callable, listing, directories)));
    }

    /// <param name="upstreams">Implicit ones of <paramref name="source"/>.</param>
    private IEnumerable<(string Key, FeedItem? Item)> Listed(
        IEnumerable<ProxyInput> upstreams, ProxyInputs source, CompiledDirectories directories)
    {
        HashSet<string> overridden = OverriddenNames();
        var defaults = new ProxyInput(ProxyInput.Defaults, string.Empty, [.. source.Settings.Entries.OfType<ProxyDefaultsEntry>()]);
        List<ProxyInput> shared = [];
        foreach (ProxyInput input in upstreams)
        {
            if (input.IsDenied || registered.Kind != ServiceKinds.Sidecar)
            {
                UpstreamRecord upstream = FeedRecords.ImplicitUpstream(input.Service);
                UpstreamDefinition definition = FeedRecords.Of(central?.Merge(registered, upstream) ?? upstream);
                yield return Own(input.IsDenied ? DeniedPrefix + input.Key : input.Key, definition, input);
            }
            else if (overridden.Contains(input.Service))
            {
                yield return Overridden(input, defaults);
            }
            else
            {
                shared.Add(input);
            }
        }

        // A proxy without destinations must not take one of the few profiles that keep their JSON.
        FeedItem[] items = shared.Count == 0 ? [] : directories.Get(registered, ProfileFor(string.Empty), shared, defaults);
        foreach (FeedItem item in items)
        {
            yield return (item.Key, item);
        }
    }

    private (string Key, FeedItem? Item) Overridden(ProxyInput destination, ProxyInput defaults)
    {
        byte[] json = ProfileFor(destination.Service).Encode(destination, defaults);
        return (destination.Key, new FeedItem(destination.Key, json) { Frontends = destination.Frontends });
    }

    private FeedList WithDeclared(FeedList undeclared, UpstreamDefinition[] declared)
    {
        var byName = inputs.Upstreams.ToDictionary(static input => input.Service, StringComparer.Ordinal);
        return undeclared.With([.. declared.Select(own => Own(DeclaredKey, own, InputOf(own.DestinationName)))]);

        ProxyInput? InputOf(string name)
        {
            ProxyInput? input = byName.GetValueOrDefault(name);
            if (input is not { IsImplicit: false, Frontends.Count: > 0 })
            {
                return input;
            }

            // A declared upstream that intentions deny leaves a shared frontend to the services that the proxy may call.
            IEnumerable<string> callable = undeclared.All.SelectMany(static item => item.Frontends)
                .Concat(inputs.Upstreams.Where(static other => other.IsImplicit).SelectMany(static other => other.Frontends));
            return input with { Frontends = [.. input.Frontends.Except(callable, StringComparer.Ordinal)] };
        }
    }

    private (string Key, FeedItem? Item) Own(string key, UpstreamDefinition definition, ProxyInput? input) =>
        (key, new FeedItem(key, MeshJson.Serialize(compiler.Compile(definition, input, inputs.Entries))));
}
