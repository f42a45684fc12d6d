using System.Globalization;
using System.Text;
using System.Text.Json;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Hosting;
using K8sConsul.Go;
using K8sConsul.Logging;
using K8sConsul.Storage;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Lifecycle.Restarts;

/// <summary>Consul's <c>server_metadata.json</c>: when this server last ran, for <c>server_rejoin_age_max</c>.</summary>
/// <param name="ageMax">Zero for no limit.</param>
internal sealed partial class ServerMetadataFile(string dataDirectory, TimeSpan ageMax, TimeProvider time, ILogger logger)
{
    private const string LastSeen = "last_seen_unix";

    private static readonly TimeSpan UpdateInterval = TimeSpan.FromHours(1);

    private readonly string _path = Path.Combine(dataDirectory, "server_metadata.json");

    /// <returns>Null for an agent that keeps no Raft log on disk.</returns>
    public static ServerMetadataFile? Of(RuntimeConfig config, TimeProvider time, ILogger logger) =>
        config is { Server.Enabled: true, DevMode: false }
            ? new ServerMetadataFile(config.Identity.DataDirectory, config.Server.RejoinAgeMax, time, logger)
            : null;

    /// <exception cref="AgentFailedException">The server was offline for too long, or the file cannot be read.</exception>
    public void CheckAge()
    {
        if (ageMax > TimeSpan.Zero && File.Exists(_path) && time.GetUtcNow() - ReadLastSeen() > ageMax)
        {
            throw new AgentFailedException(
                "refusing to rejoin cluster because server has been offline for more than the configured server_rejoin_age_max "
                + $"({GoDuration.Format(ageMax)}) - consider wiping your data dir, or delete {_path} to start with the old data");
        }
    }

    /// <summary>Keeps the file current. Without a limit it removes the file, which would be stale when a limit is set again.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await LongWork.RunAsync(Update, CancellationToken.None).ConfigureAwait(false);
        while (ageMax > TimeSpan.Zero)
        {
            await Task.Delay(UpdateInterval, time, cancellationToken).ConfigureAwait(false);
            await LongWork.RunAsync(Update, CancellationToken.None).ConfigureAwait(false);
        }
    }

    private DateTimeOffset ReadLastSeen()
    {
        try
        {
            using FileStream file = File.OpenRead(_path);
            using JsonDocument json = JsonDocument.Parse(file);
            return DateTimeOffset.FromUnixTimeSeconds(json.RootElement.GetProperty(LastSeen).GetInt64());
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or JsonException
            or KeyNotFoundException or InvalidOperationException or FormatException or ArgumentOutOfRangeException)
        {
            throw new AgentFailedException($"error reading server metadata: {LastSeen} in {_path}: {failure.Message}", failure);
        }
    }

    private void Update()
    {
        try
        {
            if (ageMax > TimeSpan.Zero)
            {
                string json = string.Create(CultureInfo.InvariantCulture, $"{{\"{LastSeen}\":{time.GetUtcNow().ToUnixTimeSeconds()}}}");
                PrivateFile.Replace(_path, Encoding.UTF8.GetBytes(json));
            }
            else
            {
                File.Delete(_path);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or StorageException)
        {
            LogUpdateFailed(failure.Message);
        }
    }

    [LoggerMessage(LogEvents.ServerMetadataFailed, LogLevel.Error, "failed to update server metadata: error={Error}")]
    private partial void LogUpdateFailed(string error);
}
