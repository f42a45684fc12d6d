using System.Collections.Concurrent;
using K8sConsul.Controllers.Queueing;
using K8sConsul.Go;
using K8sConsul.Loops;
using K8sConsul.Registrator.Reconciliation;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Registrator.Containers;

/// <summary>Follows the containers of an engine. Events and lists say which containers to inspect, and a few workers do so.</summary>
/// <param name="engine">The engine.</param>
/// <param name="options">The flags.</param>
/// <param name="hostName">The first part of each service's ID.</param>
/// <param name="resolve">The host's address, asked anew at each complete reading; empty when its name does not resolve.</param>
/// <param name="time">For pauses.</param>
/// <param name="logger">For what goes wrong.</param>
internal sealed partial class DockerSource(
    IContainerEngine engine, ContainerOptions options, string hostName, Func<CancellationToken, Task<string>> resolve, TimeProvider time, ILogger logger)
    : IServiceSource
{
    /// <summary>An inspection waits for the container's lock in the engine. With several, a container that hangs delays no other.</summary>
    private const int InspectionsMax = 8;

    /// <summary>How much of an invalid port is logged.</summary>
    private const int PortCharactersMax = 64;

    private static readonly TimeSpan _listAgeMax = TimeSpan.FromSeconds(5);

    private readonly ExponentialBackoff _backoff = new(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(1));
    private readonly KnownContainers _known = new(options, new ItemGuard(logger, "container"));
    private readonly ILogger _logger = logger;

    /// <summary>The IDs of the containers whose ignored ports have been logged.</summary>
    private readonly ConcurrentDictionary<string, bool> _warned = new(StringComparer.Ordinal);

    /// <summary>The errors of the containers whose last inspection has failed, by ID.</summary>
    private readonly ConcurrentDictionary<string, string> _uninspected = new(StringComparer.Ordinal);

    private volatile string? _engineFailure = "the Docker engine has not sent the first list yet";
    private string _address = string.Empty;
    private int _failures;
    private long _listedAt;

    public string? Failure => _engineFailure ?? _uninspected.Select(static failed => failed.Value).Min(StringComparer.Ordinal);

    public DesiredState? Read(DateTimeOffset now) => _known.Read();

    public IEnumerable<Loop> Follow(Action changed) => [new Loop("watch of containers", token => RunAsync(changed, token))];

    /// <remarks>While the engine cannot be reached what it said last holds: most often it is only being restarted.</remarks>
    public async Task RunAsync(Action changed, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await FollowAsync(changed, stop).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                return;
            }
            catch (EngineException trouble)
            {
                // If only the events are denied, each new connection lists the containers, so they stay current.
                if (_failures > 0 || time.GetElapsedTime(_listedAt) > _listAgeMax)
                {
                    _engineFailure = trouble.Message;
                }

                _uninspected.Clear();
                LogTrouble(trouble.Message);
                await PauseAsync(_backoff.Pause(_failures++), stop).ConfigureAwait(false);
            }
            catch
            {
                _engineFailure = "the watch of containers has ended";
                throw;
            }
        }
    }

    /// <summary>Ends only with an exception: that of the part that fails first.</summary>
    private async Task FollowAsync(Action changed, CancellationToken stop)
    {
        EngineInfo info = await engine.ReadInfoAsync(stop).ConfigureAwait(false);
        if (options.EngineId.Length > 0)
        {
            info = info with { Id = EngineIdentity.Explicit(options.EngineId) };
        }

        long connected = time.GetTimestamp();
        DateTimeOffset EngineNow() => info.Now + time.GetElapsedTime(connected);

        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        using var queue = new WorkQueue<string>(time);
        var announced = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task events = FollowEventsAsync(info, queue, changed, end.Token);
        Task[] readers =
        [
            ListAsync(info, queue, Announce, end.Token),
            .. Enumerable.Range(0, InspectionsMax).Select(_ => InspectAsync(queue, EngineNow, Announce, end.Token)),
        ];
        Task first = await FirstTask.WaitAsync([events, .. readers], CancellationToken.None).ConfigureAwait(false);

        // A socket proxy may deny the events. Then each connection must still read the containers once.
        await FirstTask.WaitAsync([announced.Task, .. readers], CancellationToken.None).ConfigureAwait(false);
        await end.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll([events, .. readers]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first.ConfigureAwait(false);

        void Announce()
        {
            changed();
            announced.TrySetResult();
        }
    }

    private async Task FollowEventsAsync(EngineInfo info, WorkQueue<string> queue, Action changed, CancellationToken cancellationToken)
    {
        // Events are told from before the first list, so that nothing can happen between the two. Only an event shows that a stop has
        // begun, so the health check needs earlier ones too.
        DateTimeOffset since = options.Health ? info.Now - ContainerHealth.StopMargin : info.Now;
        await engine.FollowAsync(since, Take, cancellationToken).ConfigureAwait(false);
        throw new EngineException("the Docker engine has ended its events");

        void Take(ContainerEvent change)
        {
            _known.Told(change);
            queue.Add(change.Id);
            if (change.Signal is not null)
            {
                // A stop does not wait for the inspection.
                changed();
            }
        }
    }

    /// <summary>Has all containers inspected from time to time, in case that an event was lost.</summary>
    private async Task ListAsync(EngineInfo info, WorkQueue<string> queue, Action changed, CancellationToken cancellationToken)
    {
        while (true)
        {
            // A name server that fails must not change the address of every service.
            if (await resolve(cancellationToken).ConfigureAwait(false) is { Length: > 0 } address)
            {
                _address = address;
            }

            IReadOnlyList<string> listed = await engine.ListAsync(cancellationToken).ConfigureAwait(false);
            _failures = 0;
            _listedAt = time.GetTimestamp();
            _engineFailure = null;
            IReadOnlyList<string> ids = _known.Listed(new ContainerHost(hostName, _address, info.Id), listed);
            foreach (string id in ids)
            {
                queue.Add(id);
            }

            if (ids.Count == 0)
            {
                changed();
            }

            await Task.Delay(options.Resync, time, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task InspectAsync(
        WorkQueue<string> queue, Func<DateTimeOffset> engineNow, Action changed, CancellationToken cancellationToken)
    {
        while (true)
        {
            string id = await queue.TakeAsync(cancellationToken).ConfigureAwait(false);
            DateTimeOffset askedAt = engineNow();
            bool isDue;
            try
            {
                Container? container = await engine.InspectAsync(id, cancellationToken).ConfigureAwait(false);
                _uninspected.TryRemove(id, out _);
                WarnOfIgnoredPorts(id, container);
                isDue = _known.Inspected(id, container is null ? null : container with { InspectedAt = askedAt });
                if (container?.TagsError is { } error)
                {
                    LogTrouble($"the template of -tags fails for the container {container.Name}: {error}");
                    queue.Failed(id);
                }
                else
                {
                    queue.Succeeded(id, again: null);
                }
            }
            catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
            {
                // Whatever one container's data causes, it keeps its services, and the others go on.
                string trouble = failure is EngineException ? failure.Message : $"the container {id} cannot be read: {failure.Message}";
                LogTrouble(trouble);
                _uninspected[id] = trouble;
                isDue = _known.Failed(id);
                queue.Failed(id);
            }

            if (isDue)
            {
                changed();
            }
        }
    }

    private void WarnOfIgnoredPorts(string id, Container? container)
    {
        if (container is null)
        {
            _warned.TryRemove(id, out _);
        }
        else if (container is { Status: ContainerStatus.Running, IgnoredPorts: [var first, ..] } && _warned.TryAdd(id, true))
        {
            string example = GoText.Quote(first[..Math.Min(first.Length, PortCharactersMax)]);
            LogIgnoredPorts(container.Name, container.IgnoredPorts.Count, example, PortKeys.RangePortsMax);
        }
    }

    private async Task PauseAsync(TimeSpan pause, CancellationToken stop)
    {
        try
        {
            await Task.Delay(pause, time, stop).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The caller's loop ends.
        }
    }

    [LoggerMessage(20, LogLevel.Warning, "{Trouble}; trying again")]
    private partial void LogTrouble(string trouble);

    [LoggerMessage(21, LogLevel.Warning,
        "the container {Name} has {Count} ports that are invalid, or ranges beyond {Max} ports, and get no service, such as {Example}")]
    private partial void LogIgnoredPorts(string name, int count, string example, int max);
}
