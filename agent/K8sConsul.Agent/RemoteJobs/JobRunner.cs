using System.Text.Json;
using K8sConsul.Agent.Acl;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Hosting;
using K8sConsul.Api;
using K8sConsul.Contracts.Model;
using K8sConsul.Logging;
using K8sConsul.Loops;
using K8sConsul.Posix;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;
using UserEvent = K8sConsul.Agent.Events.UserEvent;

namespace K8sConsul.Agent.RemoteJobs;

/// <summary>Runs what <c>consul exec</c> asks for, where the configuration allows it.</summary>
internal sealed partial class JobRunner(
    IClusterApi cluster, ApiSource source, Func<RuntimeConfig> config, AgentTokens tokens, TimeProvider time, ILogger logger) : IAgentPart
{
    /// <summary>At the same time. Further jobs are left to the other agents.</summary>
    public const int RunningMax = 64;

    /// <summary>For a program that cannot be started.</summary>
    private const int NotStarted = 255;

    /// <summary>For one that a signal has ended.</summary>
    private const int Signalled = -1;

    /// <summary>Signs of life are writes on the servers, whatever a job asks for.</summary>
    private static readonly TimeSpan LifeSignMin = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan LifeSignMax = TimeSpan.FromHours(1);

    private readonly ILogger _logger = logger;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _gate = new();
    private readonly HashSet<Task> _running = [];

    public string Name => "remote jobs";

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Begins the job of an event, and does not wait for it.</summary>
    public void Receive(UserEvent fired)
    {
        if (!config().RunsRemoteJobs)
        {
            LogDisabled(fired.Name, fired.Id);
            return;
        }

        LogReceived(fired.Id);
        lock (_gate)
        {
            _running.RemoveWhere(static job => job.IsCompleted);
            if (_running.Count >= RunningMax)
            {
                LogTooMany(fired.Id, RunningMax);
            }
            else if (!_stopping.IsCancellationRequested)
            {
                CancellationToken stop = _stopping.Token;
                _running.Add(Task.Run(() => RunAsync(fired, stop), CancellationToken.None));
            }
        }
    }

    /// <summary>The programs go on: one may be what restarts the agent.</summary>
    public async Task StopAsync()
    {
        Task[] running;
        lock (_gate)
        {
            _stopping.Cancel();
            running = [.. _running];
        }

        await Task.WhenAll(running).ConfigureAwait(false);
        _stopping.Dispose();
    }

    private async Task RunAsync(UserEvent fired, CancellationToken stop)
    {
        try
        {
            var keys = new JobKeys(PlaceOf(fired), cluster, source, tokens.Agent);
            RemoteJob job = await keys.ReadJobAsync(stop).ConfigureAwait(false);
            await keys.AcknowledgeAsync(stop).ConfigureAwait(false);
            int exitCode = await RunAsync(fired.Id, job, keys, stop).ConfigureAwait(false);
            await keys.WriteExitCodeAsync(exitCode, stop).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is RemoteJobException or JsonException or IOException or UnauthorizedAccessException)
        {
            LogFailed(fired.Id, failure.Message);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The agent ends.
        }
        catch (Exception failure)
        {
            new ItemGuard(_logger, "remote job").Report(fired.Id, failure);
        }
    }

    /// <returns>The exit code to tell.</returns>
    private async Task<int> RunAsync(string id, RemoteJob job, JobKeys keys, CancellationToken stop)
    {
        (IReadOnlyList<string> arguments, string? file) =
            await LongWork.RunAsync(() => JobProgram.Prepare(job), stop).ConfigureAwait(false);
        using var output = new OutputPipe();
        try
        {
            // Not what is run: a command line may hold a password.
            LogStarting(id, arguments[0]);
            SpawnedProgram program = await SpawnedProgram.StartAsync(
                new SpawnRequest(arguments) { Environment = SpawnRequest.OwnEnvironment(), EmptyInput = true, Output = output.WritingEnd })
                .ConfigureAwait(false);
            output.CloseWritingEnd();
            await foreach (ReadOnlyMemory<byte> piece in new OutputPieces(output.Reader, LifeSignOf(job), time).ReadAllAsync(stop).ConfigureAwait(false))
            {
                await keys.WriteOutputAsync(piece, stop).ConfigureAwait(false);
            }

            ExitStatus status = await program.Ended.WaitAsync(stop).ConfigureAwait(false);
            return status.Signal == 0 ? status.Code : Signalled;
        }
        catch (SpawnException failure)
        {
            LogFailed(id, failure.Message);
            return NotStarted;
        }
        finally
        {
            if (file is not null)
            {
                await LongWork.RunAsync(() => File.Delete(file), CancellationToken.None).ConfigureAwait(false);
            }
        }
    }

    private static RemoteJobPlace PlaceOf(UserEvent fired)
    {
        RemoteJobPlace? place = JsonSerializer.Deserialize(fired.Payload.AsSpan(), ConsulJsonContext.Default.RemoteJobPlace);
        return place is { Prefix: not null } && Guid.TryParseExact(place.Session, "D", out _)
            ? place
            : throw new RemoteJobException("failed to decode remote exec event: it names no session");
    }

    private static TimeSpan LifeSignOf(RemoteJob job) =>
        TimeSpan.FromTicks(Math.Clamp(job.Wait / TimeSpan.NanosecondsPerTick, LifeSignMin.Ticks, LifeSignMax.Ticks));

    [LoggerMessage(6500, LogLevel.Information, "ignoring remote exec event, disabled.: event_name={Name} event_id={Id}")]
    private partial void LogDisabled(string name, string id);

    [LoggerMessage(6501, LogLevel.Debug, "received remote exec event: id={Id}")]
    private partial void LogReceived(string id);

    [LoggerMessage(6502, LogLevel.Information, "remote exec: id={Id} program={Program}")]
    private partial void LogStarting(string id, string program);

    [LoggerMessage(LogEvents.RemoteExecFailed, LogLevel.Error, "remote exec failed: id={Id} error=\"{Error}\"")]
    private partial void LogFailed(string id, string error);

    [LoggerMessage(6504, LogLevel.Warning, "ignoring remote exec event, too many jobs are running: event_id={Id} limit={Limit}")]
    private partial void LogTooMany(string id, int limit);
}
