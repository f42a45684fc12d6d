using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Control;

/// <summary>
/// Reads the successive versions of one proxy's feed. While the agent refuses the registration, for example because it was removed,
/// the listeners and upstreams stay as they were, and what decides access is read by the service's name. For one caller at a time.
/// </summary>
internal sealed class FeedFollower(ProxySource source, AgentSession session)
{
    /// <summary>How often a registration that was lost is tried again.</summary>
    private static readonly TimeSpan _retryInterval = TimeSpan.FromSeconds(2);

    /// <summary>The last feed of the registration.</summary>
    private ProxyFeed? _registered;

    /// <summary>The first and the last feed that were read by name. Null while the registration can be read.</summary>
    private (ProxyFeed First, ProxyFeed Last)? _byName;
    private volatile string? _registrationError;

    public ProxySource Source => source;

    /// <summary>Null unless the feed is being read by name.</summary>
    public string? RegistrationError => _registrationError;

    /// <summary>Combines a lost registration with what the servers say about its service.</summary>
    /// <remarks>
    /// A feed that is read by name lacks the settings of the registration, which override the central ones. A central setting is
    /// therefore adopted only once it differs from <paramref name="first"/>, so that losing the registration changes nothing by itself.
    /// <c>MutualTLSMode</c> decides access, so it has a stricter rule. An inherited mode always follows the central one, which may have
    /// changed while the agent was away. Any other mode never becomes permissive.
    /// </remarks>
    public static ProxyFeed Combine(ProxyFeed registered, ProxyFeed first, ProxyFeed last)
    {
        FeedProxy proxy = registered.Service.Proxy;
        bool hasLinks = registered.Service.Kind == ServiceKinds.TerminatingGateway;
        if (!hasLinks && EscapeHatches.Find(EscapeHatches.Inbound, proxy.Config) is not null && DeniesAll(registered))
        {
            // The agent has replaced the intentions with a deny for all callers. The feed by name may lack it.
            return registered;
        }

        string mode = last.Service.Proxy.MutualTlsMode;
        if (registered.InheritsMutualTlsMode || (mode != first.Service.Proxy.MutualTlsMode && mode != "permissive"))
        {
            proxy = proxy with { MutualTlsMode = mode };
        }

        if (!Equals(ProtocolOf(last), ProtocolOf(first)))
        {
            var config = new Dictionary<string, object?>(proxy.Config, StringComparer.Ordinal) { [ConfigKeys.Protocol] = ProtocolOf(last) };
            proxy = proxy with { Config = config };
        }

        return registered with
        {
            Hash = $"{registered.Hash}+{last.Hash}",
            DefaultAllow = last.DefaultAllow,
            Peers =
            [
                .. last.Peers.UnionBy(
                    registered.Peers.Select(static peer => peer with { Exports = [] }), static peer => peer.Name, StringComparer.Ordinal),
            ],
            Service = registered.Service with { Proxy = proxy },
            RateLimits = registered.Service.Kind == ServiceKinds.Sidecar ? last.RateLimits : registered.RateLimits,
            Entries = CombineEntries(registered.Entries, last.Entries),
            Links = last.Links,
        };
    }

    /// <summary>Waits for a change, unless <paramref name="isFresh"/>. After a while it returns the same feed again.</summary>
    public async Task<ProxyFeed> NextAsync(ConsulClient client, bool isFresh, CancellationToken cancellationToken)
    {
        try
        {
            string? hash = isFresh || _byName is not null ? null : _registered?.Hash;
            _registered = await source.ReadAsync(client, hash, session.WaitTime, cancellationToken);
        }
        catch (ConsulException failure) when (_registered is not null && IsAboutRegistration(failure))
        {
            return await ReadByNameAsync(client, _registered, failure, isFresh, cancellationToken);
        }

        if (_byName is not null)
        {
            session.Runtime.Logger.RegistrationBack(ServiceOf(_registered));
        }

        _byName = null;
        _registrationError = null;
        return _registered;
    }

    /// <summary>The ID is unknown (404), or belongs to a service that is no proxy (400) or that the token may not act as.</summary>
    private static bool IsAboutRegistration(ConsulException failure) =>
        failure is { StatusCode: 400 or 404 } or { Code: RefusalCode.PermissionDenied };

    /// <summary>A JWT provider that only the registration's feed has stays, because a gateway's routes may name it.</summary>
    private static ConfigEntry[] CombineEntries(IReadOnlyList<ConfigEntry> registered, IReadOnlyList<ConfigEntry> byName)
    {
        IEnumerable<ConfigEntry> providers = byName.Concat(registered)
            .Where(IsProvider)
            .DistinctBy(static entry => entry.Name, StringComparer.Ordinal);
        IEnumerable<ConfigEntry> kept = registered.Where(static entry => !DecidesAccess(entry) && !IsProvider(entry));
        return [.. kept, .. byName.Where(DecidesAccess), .. providers];

        static bool IsProvider(ConfigEntry entry) => entry.Kind == ConfigEntryKinds.JwtProvider;
    }

    private static bool DecidesAccess(ConfigEntry entry) => entry is ServiceIntentionsEntry or MeshEntry or TerminatingGatewayEntry;

    private static bool DeniesAll(ProxyFeed feed) =>
        feed.Entries.OfType<ServiceIntentionsEntry>().SelectMany(static entry => entry.Sources).ToArray()
            is [{ Name: MeshNames.Wildcard, Action: Intention.Deny }];

    private static object? ProtocolOf(ProxyFeed feed) => feed.Service.Proxy.Config.GetValueOrDefault(ConfigKeys.Protocol);

    private static string ServiceOf(ProxyFeed feed) =>
        feed.Service.Kind == ServiceKinds.Sidecar ? feed.Service.Proxy.DestinationServiceName : feed.Service.Service;

    private async Task<ProxyFeed> ReadByNameAsync(
        ConsulClient client, ProxyFeed registered, ConsulException refusal, bool isFresh, CancellationToken cancellationToken)
    {
        string service = ServiceOf(registered);
        string? hash = isFresh ? null : _byName?.Last.Hash;
        ProxyFeed last = registered.Service.Kind == ServiceKinds.TerminatingGateway
            ? await ProxySource.ReadGatewayByNameAsync(client, registered.Service, hash, _retryInterval, cancellationToken)
            : await ProxySource.ReadByNameAsync(client, service, hash, _retryInterval, cancellationToken);
        if (_byName is null)
        {
            session.Runtime.Logger.FollowingByName(service, refusal.Message);
        }

        ProxyFeed first = _byName?.First ?? last;
        _byName = (first, last);
        _registrationError = refusal.Message;
        return Combine(registered, first, last);
    }
}
