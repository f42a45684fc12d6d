using System.Globalization;
using K8sConsul.Go;
using K8sConsul.Posix;
using K8sConsul.TemplateRunner.Configuration;
using Microsoft.Extensions.Logging;

namespace K8sConsul.TemplateRunner.Status;

/// <summary>What the program shows of itself while it runs, from one configuration to the next: the file with its number, and <c>/health</c> and <c>/metrics</c>.</summary>
internal sealed partial class Presence(TimeProvider time, ILogger logger) : IAsyncDisposable
{
    private string _pidFile = string.Empty;
    private string _address = string.Empty;
    private StatusServer? _server;
    private volatile RunStatus _status = new(time);

    /// <summary>A run begins: nothing is rendered yet, and all counters are at zero.</summary>
    public RunStatus BeginRun()
    {
        _status = new RunStatus(time);
        return _status;
    }

    /// <summary>Shows what a configuration wants shown. When it cannot, everything stays as it was.</summary>
    /// <returns>Why it cannot; empty when it was done.</returns>
    public async Task<string> MoveToAsync(RunnerConfig config)
    {
        StatusServer? server = null;
        if (config.HttpAddress.Length > 0 && !string.Equals(config.HttpAddress, _address, StringComparison.Ordinal))
        {
            (server, string refused) = await StatusServer.StartAsync(config.HttpAddress, () => _status, time, logger).ConfigureAwait(false);
            if (server is null)
            {
                return refused;
            }
        }

        if (!string.Equals(_pidFile, config.PidFile, StringComparison.Ordinal))
        {
            if (TryWritePidFile(config.PidFile) is { } failure)
            {
                if (server is not null)
                {
                    await server.DisposeAsync().ConfigureAwait(false);
                }

                return failure;
            }

            DeletePidFile();
            _pidFile = config.PidFile;
        }

        if (server is not null || config.HttpAddress.Length == 0)
        {
            await StopServerAsync().ConfigureAwait(false);
            _server = server;
        }

        _address = config.HttpAddress;
        return string.Empty;
    }

    public async ValueTask DisposeAsync()
    {
        await StopServerAsync().ConfigureAwait(false);
        DeletePidFile();
    }

    private async Task StopServerAsync()
    {
        if (_server is not null)
        {
            await _server.DisposeAsync().ConfigureAwait(false);
            _server = null;
        }
    }

    /// <returns>Why it could not; null when it was done.</returns>
    private static string? TryWritePidFile(string path)
    {
        try
        {
            if (path.Length > 0)
            {
                OwnerWritable.WriteAllText(path, Environment.ProcessId.ToString(CultureInfo.InvariantCulture));
            }

            return null;
        }
        catch (Exception failure) when (GoErrors.IsFileFailure(failure))
        {
            return $"could not open pid file: open {path}: {GoErrors.OfFile(failure)}";
        }
    }

    private void DeletePidFile()
    {
        try
        {
            if (_pidFile.Length > 0)
            {
                File.Delete(_pidFile);
            }
        }
        catch (Exception failure) when (GoErrors.IsFileFailure(failure))
        {
            LogLeft(logger, _pidFile, GoErrors.OfFile(failure));
        }
    }

    [LoggerMessage(8885, LogLevel.Error, "(cli) could not remove pid file: remove {Path}: {Error}")]
    private static partial void LogLeft(ILogger logger, string path, string error);
}
