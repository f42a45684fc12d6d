using System.Net;
using System.Net.Sockets;
using K8sConsul.Go;
using K8sConsul.Proxy.Context;

namespace K8sConsul.Proxy.Control;

/// <summary>Resolves the agent's name for each new connection, and uses the last result while DNS fails or is slow.</summary>
/// <param name="lookup">Fails with a <see cref="SocketException"/>.</param>
/// <param name="fallback">Stands in for the last result until there is one.</param>
internal sealed class AgentAddressCache(Func<string, Task<IPAddress[]>> lookup, ProxyRuntime runtime, IPAddress? fallback = null)
{
    /// <summary>Well below the connect timeout, which includes the lookup.</summary>
    private static readonly TimeSpan _lookupTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();

    // The keys are the configured address of the agent, or of an HTTP proxy in front of it.
    private readonly Dictionary<string, Task<IPAddress[]>> _lookups = new(StringComparer.Ordinal);
    private readonly Dictionary<string, IPAddress[]> _known = new(StringComparer.Ordinal);
    private bool _isFailing;

    /// <exception cref="SocketException">The lookup failed, and no earlier one has succeeded.</exception>
    public async Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellationToken)
    {
        Task<IPAddress[]>? pending;
        IPAddress[]? known;
        lock (_lock)
        {
            known = _known.GetValueOrDefault(host) ?? (fallback is null ? null : [fallback]);
            if (!_lookups.TryGetValue(host, out pending) || pending.IsCompleted)
            {
                pending = _lookups[host] = RefreshAsync(host);
            }
        }

        if (known is null)
        {
            return await pending.WaitAsync(cancellationToken);
        }

        try
        {
            return await pending.WaitAsync(_lookupTimeout, runtime.Time, cancellationToken);
        }
        catch (Exception failure) when (failure is SocketException or TimeoutException)
        {
            if (!Interlocked.Exchange(ref _isFailing, true))
            {
                runtime.Logger.UsingLastAddress(host, known[0], GoNetError.Reason(failure));
            }

            return known;
        }
    }

    /// <summary>Continues after its callers have stopped waiting, so that the next connection gets a late result.</summary>
    private async Task<IPAddress[]> RefreshAsync(string host)
    {
        IPAddress[] addresses = await lookup(host);
        if (addresses.Length == 0)
        {
            throw new SocketException((int)SocketError.NoData);
        }

        lock (_lock)
        {
            _known[host] = addresses;
            _isFailing = false;
        }

        return addresses;
    }
}
