using K8sConsul.Controllers.Hosting;
using K8sConsul.Loops;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Registrator.Commands;

/// <summary>What a command has of the process that it runs in.</summary>
internal sealed record Surroundings(Func<string, string?> Variable, TextWriter Output, TextWriter Error, ILoggerFactory Log, TimeProvider Time)
{
    /// <summary>Runs all background loops. Each of them can be restarted, so none ends the process.</summary>
    public LoopOwner Loops { get; } = LoopHealth.CreateOwner(Log, Time, endProcess: static () => { });

    /// <summary>Runs the work for other nodes. Its failures are logged and counted, but do not fail this node's probes.</summary>
    public LoopOwner StandInLoops { get; } = LoopHealth.CreateOwner(Log, Time, endProcess: static () => { });

    /// <summary>Says why the command cannot run.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> FailAsync(string reason)
    {
        await Error.WriteLineAsync(reason).ConfigureAwait(false);
        return 1;
    }
}
