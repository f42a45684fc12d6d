using System.Net.Sockets;
using K8sConsul.Listening;
using K8sConsul.Loops;
using K8sConsul.Posix;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Transport;
using K8sConsul.Timing;

namespace K8sConsul.Proxy;

/// <summary>Replaces the proxy that listens on the handover socket, and later lets a successor replace this one.</summary>
/// <remarks>A successor takes over only when it is ready. If it ends before that, the running proxy is not affected.</remarks>
internal sealed class Handover(SharedSockets sockets, ProxyRuntime runtime) : IAsyncDisposable
{
    /// <summary>Whoever can connect can take the listeners.</summary>
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>A successor that is not fit to take over by then exits, so that it cannot do so much later, with outdated flags.</summary>
    public static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan _idleNoticeMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan _retryInterval = TimeSpan.FromSeconds(1);

    private readonly TaskCompletionSource _replaced = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stop = new();

    /// <summary>Null while a predecessor has the handover socket.</summary>
    private Task? _serving;
    private Socket? _listener;

    /// <summary>Completes when a successor accepts on the listeners.</summary>
    public Task Replaced => _replaced.Task;

    public bool HasPredecessor => _serving is null;

    /// <summary>Nothing waits for a replaced proxy, so idle connections get most of its drain. They still close in order.</summary>
    public static TimeSpan IdleNoticeWithin(TimeSpan drainTimeout) => TimeSpan.FromTicks(
        Math.Clamp((drainTimeout - ServerTimeouts.DrainNotice).Ticks, ServerTimeouts.DrainNotice.Ticks, _idleNoticeMax.Ticks));

    /// <summary>Call it before the first listener opens.</summary>
    /// <exception cref="IOException">The socket cannot be created.</exception>
    public void Start()
    {
        try
        {
            _serving = ServeAsync(Bind());
            sockets.TakeCharge();
        }
        catch (IOException failure) when (ListenSocket.IsInUse(failure))
        {
            runtime.Logger.PredecessorFound(sockets.HandoverAddress);
        }
    }

    /// <summary>Begins to accept on the predecessor's listeners, and then tells it to drain.</summary>
    public async Task TakeOverAsync(CancellationToken stop)
    {
        sockets.TakeCharge();
        while (_serving is null && !stop.IsCancellationRequested)
        {
            try
            {
                Socket? passed = await LongWork.RunAsync(
                    () => HandoverChannel.Request(sockets.HandoverAddress, HandoverChannel.TakeOver), CancellationToken.None);
                _serving = ServeAsync(passed ?? Bind());
                runtime.Logger.TookOver();
            }
            catch (IOException failure)
            {
                runtime.Logger.HandoverFailed(failure.Message);
                await Task.Delay(_retryInterval, runtime.Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await (_serving ?? Task.CompletedTask);
        _listener?.Dispose();
        _stop.Dispose();
    }

    private Socket Bind() => ListenSocket.Open(sockets.HandoverAddress, OwnerOnly, keepsFile: true);

    /// <summary>One request at a time, so that only one successor takes over. A second one's request waits for the first.</summary>
    private Task ServeAsync(Socket listener)
    {
        _listener = listener;
        return runtime.Loops.RunAsync(new Loop("handover", stop => AcceptAsync(listener, stop)) { MayFinish = true }, _stop.Token);
    }

    private async Task AcceptAsync(Socket listener, CancellationToken stop)
    {
        var acceptor = new SocketAcceptor(listener, runtime.Time, runtime.Logger);
        while (!Replaced.IsCompleted && await acceptor.AcceptAsync(stop) is { } successor)
        {
            using (successor)
            {
                await RespondAsync(successor, listener);
            }
        }
    }

    private async Task RespondAsync(Socket successor, Socket listener)
    {
        try
        {
            using var deadline = new Deadline(HandoverChannel.Timeout, runtime.Time, _stop.Token);
            string request = await HandoverChannel.ReadRequestAsync(successor, deadline.Token);
            if (request == HandoverChannel.TakeOver)
            {
                DescriptorPassing.Send(successor, listener);
                _replaced.SetResult();
            }
            else
            {
                sockets.Send(successor, request);
            }
        }
        catch (Exception failure) when (Link.IsFailure(failure))
        {
            runtime.Logger.HandoverFailed(failure.Message);
        }
    }
}
