using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using K8sConsul.Go;

namespace K8sConsul.Contracts.Client;

/// <summary>Finds the addresses of host names. A silent name server holds up only the callers that need its answer.</summary>
/// <remarks>
/// On Linux and macOS, .NET blocks a thread of the pool for each lookup, also after a cancellation. So each lookup here has a thread of its
/// own, and the callers that ask for the same name meanwhile share it. Nothing is cached.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle, and a lookup can outlast its caller.")]
public sealed class NameResolver
{
    private const int StackBytes = 512 * 1024;

    private readonly Func<string, IPAddress[]> _lookUp;
    private readonly SemaphoreSlim _freeThreads;
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Task<IPAddress[]>> _running = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Uses the system's resolver.</summary>
    /// <param name="threadsMax">How many different names are looked up at once. Further ones wait.</param>
    public NameResolver(int threadsMax)
        : this(Dns.GetHostAddresses, threadsMax)
    {
    }

    /// <param name="lookUp">Blocks until it has the addresses of a name.</param>
    internal NameResolver(Func<string, IPAddress[]> lookUp, int threadsMax)
    {
        _lookUp = lookUp;
        _freeThreads = new SemaphoreSlim(threadsMax);
    }

    /// <summary>For all names that the user of this process has chosen.</summary>
    public static NameResolver Shared { get; } = new(threadsMax: 1024);

    /// <param name="host">A name, or an IP address, which is returned as it is.</param>
    /// <returns>At least one address, in the system's order of preference. Other callers may have the same array.</returns>
    /// <exception cref="SocketException">The name has no address, or the lookup has failed.</exception>
    public async Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellationToken)
    {
        if (GoIp.TryParseHost(host, out IPAddress? literal))
        {
            return [literal];
        }

        Task<IPAddress[]>? lookup;
        lock (_lock)
        {
            lookup = _running.GetValueOrDefault(host);
        }

        if (lookup is null)
        {
            await _freeThreads.WaitAsync(cancellationToken).ConfigureAwait(false);
            lookup = StartOrJoinAsync(host);
        }

        return await lookup.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The caller has taken one of <see cref="_freeThreads"/>.</summary>
    private Task<IPAddress[]> StartOrJoinAsync(string host)
    {
        var result = new TaskCompletionSource<IPAddress[]>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            if (_running.TryGetValue(host, out Task<IPAddress[]>? other))
            {
                _freeThreads.Release();
                return other;
            }

            _running.Add(host, result.Task);
        }

        try
        {
            new Thread(() => Run(host, result), StackBytes) { IsBackground = true, Name = "name lookup" }.UnsafeStart();
        }
        catch (OutOfMemoryException)
        {
            // That is how the runtime reports the system's limit on threads.
            End(host);
            result.SetException(new SocketException((int)SocketError.TryAgain, "no thread is available for the lookup"));
        }

        return result.Task;
    }

    [SuppressMessage("Design", "CA1031", Justification = "The callers get the exception. On this thread it would end the process.")]
    private void Run(string host, TaskCompletionSource<IPAddress[]> result)
    {
        IPAddress[] addresses;
        try
        {
            addresses = LookUp(host);
        }
        catch (Exception failure)
        {
            End(host);
            result.SetException(failure);

            // All callers may have given up, which must not count as an unobserved exception.
            _ = result.Task.Exception;
            return;
        }

        End(host);
        result.SetResult(addresses);
    }

    private IPAddress[] LookUp(string host)
    {
        IPAddress[] addresses;
        try
        {
            // .NET takes an empty name for that of this machine.
            addresses = host.Length > 0 ? _lookUp(host) : [];
        }
        catch (ArgumentException malformed)
        {
            throw new SocketException((int)SocketError.HostNotFound, malformed.Message);
        }

        return addresses.Length > 0 ? addresses : throw new SocketException((int)SocketError.HostNotFound);
    }

    /// <summary>Comes before the result, so that a caller who has it and asks again gets a new lookup.</summary>
    private void End(string host)
    {
        lock (_lock)
        {
            _running.Remove(host);
        }

        _freeThreads.Release();
    }
}
