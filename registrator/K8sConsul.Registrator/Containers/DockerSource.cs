using System.Collections.Immutable;
using System.Threading.Channels;
using K8sConsul.Registrator.Reconciliation;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Registrator.Containers;

/// <summary>Follows the containers of an engine.</summary>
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
    private readonly ExponentialBackoff _backoff = new(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(1));
    private volatile DesiredState? _desired;
    private int _failures;

    public DesiredState? Read(DateTimeOffset now) => _desired;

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
                LogTrouble(trouble.Message);
                await PauseAsync(_backoff.Pause(_failures++), stop).ConfigureAwait(false);
            }
        }
    }

    private async Task FollowAsync(Action changed, CancellationToken stop)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        EngineInfo info = await engine.ReadInfoAsync(end.Token).ConfigureAwait(false);

        // Told from before the list is read, so that nothing can happen between the two.
        Channel<string> changes = Channel.CreateUnbounded<string>(new UnboundedChannelOptions { SingleReader = true });
        Task following = TellAsync(info.Now, changes.Writer, end.Token);
        try
        {
            while (true)
            {
                ContainerHost host = new(hostName, await resolve(end.Token).ConfigureAwait(false), info.Id);
                ImmutableSortedDictionary<string, Container> containers = await ReadAllAsync(end.Token).ConfigureAwait(false);
                _failures = 0;
                Publish(host, containers, changed);
                await FollowAsync(host, containers, changes.Reader, changed, end.Token).ConfigureAwait(false);
            }
        }
        finally
        {
            await end.CancelAsync().ConfigureAwait(false);
            await following.ConfigureAwait(false);
        }
    }

    /// <summary>Takes changes until it is time to read everything again, in case that an event was lost.</summary>
    private async Task FollowAsync(
        ContainerHost host, ImmutableSortedDictionary<string, Container> containers, ChannelReader<string> changes, Action changed, CancellationToken stop)
    {
        using var late = new CancellationTokenSource(options.Resync, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, stop);
        try
        {
            while (await changes.WaitToReadAsync(either.Token).ConfigureAwait(false))
            {
                HashSet<string> ids = new(StringComparer.Ordinal);
                while (changes.TryRead(out string? id))
                {
                    ids.Add(id);
                }

                foreach (string id in ids)
                {
                    Container? container = await engine.InspectAsync(id, stop).ConfigureAwait(false);
                    containers = container is null ? containers.Remove(id) : containers.SetItem(id, container);
                }

                Publish(host, containers, changed);
            }
        }
        catch (OperationCanceledException) when (late.IsCancellationRequested && !stop.IsCancellationRequested)
        {
            return;
        }

        throw new EngineException("the Docker engine has ended its events");
    }

    private async Task<ImmutableSortedDictionary<string, Container>> ReadAllAsync(CancellationToken stop)
    {
        ImmutableSortedDictionary<string, Container>.Builder containers = ImmutableSortedDictionary.CreateBuilder<string, Container>(StringComparer.Ordinal);
        foreach (string id in await engine.ListAsync(stop).ConfigureAwait(false))
        {
            if (await engine.InspectAsync(id, stop).ConfigureAwait(false) is { } container)
            {
                containers[id] = container;
            }
        }

        return containers.ToImmutable();
    }

    private async Task TellAsync(DateTimeOffset since, ChannelWriter<string> changes, CancellationToken stop)
    {
        Exception? end = null;
        try
        {
            await engine.FollowAsync(since, id => changes.TryWrite(id), stop).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is EngineException or OperationCanceledException)
        {
            // The reader of the changes gets it.
            end = failure;
        }

        changes.Complete(end);
    }

    private void Publish(ContainerHost host, ImmutableSortedDictionary<string, Container> containers, Action changed)
    {
        _desired = ContainerSet.Desired(containers, new ContainerServices(options, host), options, new ContainerOwnership(host, options.Cleanup));
        changed();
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
}
