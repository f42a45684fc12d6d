using System.Collections.Immutable;
using System.Security.Cryptography;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Identity;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Timing;

namespace K8sConsul.Proxy.Control;

/// <summary>Keeps a leaf for each linked service. A failure concerns one service, and leaves its last leaf in use.</summary>
/// <remarks>
/// It polls, because a blocking query for each service would exceed the agent's <c>limits.http_max_conns_per_client</c>. The agent
/// renews a leaf when it is read, and an old root stays trusted for as long as its leaves are valid, so a late read loses nothing.
/// </remarks>
/// <param name="changed">Called after <see cref="Current"/> has changed.</param>
internal sealed class LeafPoller(AgentSession session, Action changed)
{
    private const int RequestsMax = 16;

    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);
    public static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    /// <summary>Bounds how long a service whose leaf is not signed delays the others.</summary>
    private static readonly TimeSpan _requestTimeout = TimeSpan.FromSeconds(5);

    private readonly ProxyRuntime _runtime = session.Runtime;
    private readonly WakeSignal _wake = new();
    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private volatile Wanted? _wanted;
    private volatile ImmutableDictionary<string, Loaded<Credentials>> _current = [];

    public ImmutableDictionary<string, Loaded<Credentials>> Current => _current;

    public void Follow(IEnumerable<string> services, ConnectRoots roots)
    {
        _wanted = new Wanted([.. services], roots);
        _wake.Wake();
    }

    public Task RunAsync(CancellationToken stop) => new AgentWatch("leaves of linked services", session).RunAsync(PollAsync, stop);

    private async Task PollAsync(ConsulClient client, bool isFresh, CancellationToken cancellationToken)
    {
        Entry[] due = _wanted is { } wanted ? FindDue(wanted) : [];
        try
        {
            await Task.WhenAll(due.Select(entry => ReadAsync(client, entry, cancellationToken)));
        }
        finally
        {
            Publish();
        }

        if (due.Length == 0)
        {
            await _wake.WaitAsync(RetryInterval, _runtime.Time, cancellationToken);
        }
    }

    /// <summary>Brings the entries in line with the wanted services and roots, and returns those that have waited longest.</summary>
    private Entry[] FindDue(Wanted wanted)
    {
        foreach (string service in _entries.Keys.Except(wanted.Services, StringComparer.Ordinal).ToArray())
        {
            _entries.Remove(service);
            _runtime.Metrics.CertificateExpiry.RemoveLabelled(service);
            _runtime.Metrics.HandshakeFailures.RemoveLabelled(service);
        }

        foreach (string service in wanted.Services)
        {
            _entries.TryAdd(service, new Entry(service, wanted.Roots));
            _entries[service].Trust(wanted.Roots);
        }

        return [.. _entries.Values.Where(IsDue).OrderBy(static entry => entry.ReadAt).Take(RequestsMax)];

        bool IsDue(Entry entry) =>
            entry.ReadAt is not { } last || _runtime.Time.GetElapsedTime(last) >= (entry.Problem is null ? Interval : RetryInterval);
    }

    /// <exception cref="ConsulException">The agent is away or does not know the token, which concerns all services.</exception>
    private async Task ReadAsync(ConsulClient client, Entry entry, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(_requestTimeout, _runtime.Time, cancellationToken);
        try
        {
            ConnectLeaf leaf = (await client.SendAsync(ConnectApi.Leaf(entry.Service, new QueryOptions()), deadline.Token)).Value;
            if (entry.TryReplace(leaf) is { } credentials)
            {
                _runtime.Logger.CertificatesLoaded(entry.Service, leaf.SerialNumber, leaf.ValidBefore, entry.Roots.Roots?.Count ?? 0);
                _runtime.Metrics.CertificateExpiry.WithLabels(entry.Service).Set(credentials.Expires.ToUnixTimeSeconds());
            }

            entry.Problem = null;
        }
        catch (ConsulException failure) when (failure.Code == RefusalCode.PermissionDenied)
        {
            entry.Problem = $"the token needs service:write on \"{entry.Service}\" to get its certificate";
        }
        catch (Exception failure)
            when (failure is CryptographicException or ConsulException { StatusCode: > 0, Code: not RefusalCode.TokenNotFound })
        {
            entry.Problem = $"cannot get its certificate: {failure.Message}";
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            entry.Problem = "cannot get its certificate: timed out";
        }

        entry.ReadAt = _runtime.Time.GetTimestamp();
    }

    private void Publish()
    {
        ImmutableDictionary<string, Loaded<Credentials>> next = _entries.Values
            .Where(static entry => entry.Credentials is not null || entry.Problem is not null)
            .ToImmutableDictionary(
                static it => it.Service, static it => new Loaded<Credentials>(it.Credentials, it.Problem), StringComparer.Ordinal);
        if (next.Count != _current.Count || !next.All(_current.Contains))
        {
            _current = next;
            changed();
        }
    }

    private sealed record Wanted(string[] Services, ConnectRoots Roots);

    private sealed class Entry(string service, ConnectRoots roots)
    {
        private ConnectLeaf? _leaf;

        public string Service => service;

        public ConnectRoots Roots { get; private set; } = roots;

        public Credentials? Credentials { get; private set; }

        public string? Problem { get; set; }

        /// <summary>Null if it must be read at once.</summary>
        public long? ReadAt { get; set; }

        /// <summary>New roots apply before the next leaf arrives.</summary>
        public void Trust(ConnectRoots next)
        {
            if (!ReferenceEquals(next, Roots))
            {
                Credentials = _leaf is null ? null : new Credentials(next, _leaf);
                Roots = next;
                ReadAt = null;
            }
        }

        /// <returns>Null if it is the same leaf. Replacing the credentials would then retire the callers' tunnels for nothing.</returns>
        public Credentials? TryReplace(ConnectLeaf leaf)
        {
            if (leaf.CertPEM == _leaf?.CertPEM)
            {
                return null;
            }

            Credentials = new Credentials(Roots, leaf);
            _leaf = leaf;
            return Credentials;
        }
    }
}
