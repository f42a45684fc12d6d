using System.Net;
using System.Net.Sockets;
using K8sConsul.Loops;
using K8sConsul.Outcomes;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Telemetry;

namespace K8sConsul.Proxy.Listeners;

/// <summary>Keeps the open listeners equal to the configured ones. An address that cannot be bound is tried again.</summary>
internal sealed class ListenerSet(ProxyRuntime runtime, JobBoard jobs) : IAsyncDisposable
{
    private static readonly TimeSpan _bindInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<EndPoint, Listener> _open = [];

    /// <summary>Closed by <see cref="Suspend"/>. Their connections go on, and later configurations still apply to them.</summary>
    private readonly List<KeyValuePair<EndPoint, Listener>> _suspended = [];
    private readonly List<Task> _closing = [];
    private readonly HashSet<string> _reported = new(StringComparer.Ordinal);
    private (ListenerConfig Config, ListenerHandler Handler)[] _wanted = [];
    private ITimer? _retry;
    private volatile Dictionary<EndPoint, string> _errors = [];
    private bool _isSuspended;
    private bool _inboundClosed;
    private bool _allClosed;

    /// <summary>Why a listener for traffic is not open; null if all are.</summary>
    public string? Error => _errors.Values.FirstOrDefault();

    /// <summary>The same for each address.</summary>
    public IReadOnlyDictionary<EndPoint, string> Errors => _errors;

    /// <summary>The accepted sockets that are open.</summary>
    public int SocketCount
    {
        get
        {
            lock (_lock)
            {
                return _open.Concat(_suspended).Sum(static pair => pair.Value.SocketCount);
            }
        }
    }

    /// <returns>Null if the address is not open.</returns>
    public Listener? Find(EndPoint address)
    {
        lock (_lock)
        {
            return _open.GetValueOrDefault(address);
        }
    }

    public void Update((ListenerConfig Config, ListenerHandler Handler)[] wanted)
    {
        lock (_lock)
        {
            _wanted = wanted;
            _closing.RemoveAll(static task => task.IsCompletedSuccessfully);
            _suspended.RemoveAll(static pair => pair.Value.Drained.IsCompleted);
            List<Task> unbinding = [];
            foreach ((EndPoint address, Listener listener) in _open.Concat(_suspended).ToArray())
            {
                ListenerHandler? handler = Array.Find(wanted, next => next.Config.Address.Equals(address)).Handler;
                if (handler?.GetType() == listener.Handler.GetType())
                {
                    listener.Update(handler);
                }
                else
                {
                    // Its connections end too: later intentions would not reach them.
                    _open.Remove(address);
                    _suspended.RemoveAll(pair => pair.Value == listener);
                    _closing.Add(listener.DisposeAsync().AsTask());
                    unbinding.Add(listener.Unbound);
                }
            }

            BindAfter(unbinding);
        }
    }

    /// <summary>Closes the inbound listeners, or opens them again.</summary>
    public void Suspend(bool isSuspended)
    {
        lock (_lock)
        {
            if (isSuspended == _isSuspended)
            {
                return;
            }

            _isSuspended = isSuspended;
            foreach ((ListenerConfig config, _) in _wanted)
            {
                if (isSuspended && config.IsInbound && _open.Remove(config.Address, out Listener? listener))
                {
                    listener.Drain();
                    _suspended.Add(new(config.Address, listener));
                }
            }

            BindAfter([]);
        }
    }

    /// <summary>Stops accepting for good, and completes when the connections have ended. Intentions still apply to them.</summary>
    public Task DrainAsync(bool inboundOnly)
    {
        lock (_lock)
        {
            _inboundClosed = true;
            _allClosed |= !inboundOnly;
            Listener[] draining =
                [.. _wanted.Where(pair => IsClosed(pair.Config))
                    .Select(pair => _open.GetValueOrDefault(pair.Config.Address)).OfType<Listener>()];
            Array.ForEach(draining, static listener => listener.Drain());
            IEnumerable<Listener> all = draining.Concat(_suspended.Select(static pair => pair.Value));
            return Task.WhenAll(all.Select(static listener => listener.Drained));
        }
    }

    public ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            _allClosed = true;
            Update([]);
            return new ValueTask(Task.WhenAll(_closing));
        }
    }

    private bool IsClosed(ListenerConfig config) => _allClosed || ((_inboundClosed || _isSuspended) && config.IsInbound);

    /// <summary>A new listener may need the port of one that closes.</summary>
    private void BindAfter(IEnumerable<Task> unbinding)
    {
        var unbound = Task.WhenAll(unbinding.Concat(_suspended.Select(static pair => pair.Value.Unbound)));
        if (unbound.IsCompleted)
        {
            BindMissing();
        }
        else
        {
            _closing.Add(BindAfterAsync(unbound));
        }
    }

    private async Task BindAfterAsync(Task unbound)
    {
        await unbound;
        BindMissing();
    }

    private void BindMissing()
    {
        lock (_lock)
        {
            _retry?.Dispose();
            _retry = null;
            Dictionary<EndPoint, string> errors = [];
            List<string> failures = [];
            foreach ((ListenerConfig config, ListenerHandler handler) in _wanted)
            {
                if (!IsClosed(config) && !_open.ContainsKey(config.Address) && Bind(config, handler) is { } failure)
                {
                    failures.Add(failure);

                    // The services of a pod share a central metrics address, and one listener serves them all.
                    if (config is not MetricsListenerConfig)
                    {
                        errors[config.Address] = failure;
                    }

                    _retry ??= runtime.Time.CreateTimer(_ => BindMissing(), state: null, _bindInterval, Timeout.InfiniteTimeSpan);
                }
            }

            _reported.IntersectWith(failures);
            Report(errors);
        }
    }

    private void Report(Dictionary<EndPoint, string> errors)
    {
        foreach (EndPoint address in _errors.Keys.Except(errors.Keys))
        {
            jobs.Remove(JobKinds.Listener, address.ToString()!);
        }

        foreach ((EndPoint address, string error) in errors)
        {
            jobs.Job(JobKinds.Listener, address.ToString()!).Failed(error);
        }

        _errors = errors;
    }

    private string? Bind(ListenerConfig config, ListenerHandler handler)
    {
        try
        {
            _open.Add(config.Address, new Listener(config.Address, handler, runtime, (config as UpstreamListenerConfig)?.Mode));
            runtime.Logger.Listening(config.Address);
            return null;
        }
        catch (IOException failure) when (config is TransparentListenerConfig { Address.AddressFamily: AddressFamily.InterNetworkV6 }
            && failure.InnerException is SocketException { SocketErrorCode: not SocketError.AddressAlreadyInUse })
        {
            // The host has no IPv6.
            return null;
        }
        catch (IOException failure)
        {
            // -metrics-addr, or another service of this process, may serve the same metrics on this port already.
            bool isServed = handler.ServesMetrics && config.Address is IPEndPoint wanted && runtime.OwnPorts.ServesMetrics(wanted.Port);
            if (!isServed && _reported.Add(failure.Message))
            {
                runtime.Logger.ListenFailed(failure.Message);
            }

            return failure.Message;
        }
        catch (Exception failure) when (ItemGuard.CanConfine(failure, CancellationToken.None))
        {
            // The other listeners must still open.
            string error = $"cannot listen on {config.Address}: {failure.GetType().Name}";
            if (_reported.Add(error))
            {
                new ItemGuard(runtime.Logger, "listener").Report(config.Address.ToString()!, failure);
            }

            return error;
        }
    }
}
