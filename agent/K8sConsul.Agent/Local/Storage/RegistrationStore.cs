using System.Security.Cryptography;
using System.Text;
using K8sConsul.Agent.Configuration.Definitions;
using K8sConsul.Agent.Hosting;
using K8sConsul.Api;
using K8sConsul.Clustering.Sync;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Logging;
using K8sConsul.Outcomes;
using K8sConsul.Posix;
using K8sConsul.Storage;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Local.Storage;

/// <summary>
/// What the API registered, one file each, in <c>services/</c>, <c>checks/</c> and <c>checks/state/</c> below the data
/// directory. Names and JSON are Consul 1.8's, so that a data directory can change hands in either direction. A file is
/// replaced whole or not at all, and readable by its owner only: it holds tokens.
/// </summary>
/// <remarks>
/// A method throws <see cref="RegistrationStoreException"/> only for a change that its caller has not made yet, and can still refuse.
/// The failures of the others are logged.
/// </remarks>
public sealed partial class RegistrationStore
{
    /// <summary>The file of a check has its name and notes twice. A larger file has nothing that a server would store.</summary>
    private const long FileBytesMax = 2 * ApiRoute.DefaultBodyBytesMax;

    private const string TemporarySuffix = ".tmp";

    /// <summary>On a broken disk every report of a TTL check fails, and those come often.</summary>
    private const double WarningsPerSecond = 0.1;

    private readonly RateLimiter _warnings;
    private readonly string _services;
    private readonly string _checks;
    private readonly string _states;
    private readonly ILogger _logger;

    // One writer at a time, so that two of the same file do not share a temporary one.
    private readonly Lock _lock = new();

    public RegistrationStore(string dataDirectory, TimeProvider time, ILogger logger)
    {
        _warnings = new RateLimiter(time);
        _services = Path.Combine(dataDirectory, "services");
        _checks = Path.Combine(dataDirectory, "checks");
        _states = Path.Combine(_checks, "state");
        _logger = logger;
    }

    /// <summary>Counts whether writes end in time. Their errors are counted from the log.</summary>
    public Job Job { get; init; } = JobBoard.Unread().Job(JobKinds.Disk);

    /// <summary>Checks go first: after a crash, a service without its checks would count as healthy.</summary>
    internal void Save(IEnumerable<LocalService> services, IEnumerable<LocalCheck> checks) => Write(
        [
            .. checks.Select(check => new FileContent(_checks, check.Id, json => RegistrationJson.Write(json, check))),
            .. services.Select(service => new FileContent(_services, service.Id, json => RegistrationJson.Write(json, service))),
        ],
        durable: true);

    internal void SaveCheck(LocalCheck check) => Save([], [check]);

    /// <summary>Not flushed to the disk: reports come often, and the next one makes a lost one good.</summary>
    internal void SaveState(PersistedCheckState state)
    {
        if (!Try(() => Write([new FileContent(_states, state.CheckId, json => RegistrationJson.Write(json, state))], durable: false)))
        {
            // A restart must not bring back an earlier report. Deleting works on a full disk.
            Try(() => Remove(_states, state.CheckId));
        }
    }

    internal void RemoveService(string id) => Remove(_services, id);

    internal void RemoveCheck(string id)
    {
        Remove(_checks, id);
        Try(() => Remove(_states, id));
    }

    /// <summary>Removes a check as a consequence of a change that is already saved.</summary>
    internal void CleanUpCheck(string id) => Try(() => RemoveCheck(id));

    internal IEnumerable<ServiceDefinition> LoadServices() => LoadAll("service", _services, RegistrationJson.ReadService);

    internal IEnumerable<LocalCheck> LoadChecks() => LoadAll("check", _checks, RegistrationJson.ReadCheck);

    /// <summary>The last report, or null. Its file is removed if it had expired at <paramref name="expiredBy"/>.</summary>
    internal PersistedCheckState? LoadState(string checkId, DateTimeOffset expiredBy)
    {
        string? path = Array.Find([Path.Combine(_states, FileName(checkId)), Path.Combine(_states, LaterFileName(checkId))], File.Exists);
        if (path is null || Load("check state", path, RegistrationJson.ReadState) is not { } state)
        {
            return null;
        }

        if (state.Expires <= expiredBy)
        {
            LogStateExpired(_logger, checkId);
            Try(() => Remove(path));
        }

        return state;
    }

    /// <summary>Reads each file when its item is asked for, so that the caller can drop what does not fit.</summary>
    private IEnumerable<T> LoadAll<T>(string kind, string directory, Func<GoJsonValue, T?> read)
        where T : class
    {
        if (!Directory.Exists(directory))
        {
            yield break;
        }

        foreach (string path in Directory.EnumerateFiles(directory).Order(StringComparer.Ordinal))
        {
            if (path.EndsWith(TemporarySuffix, StringComparison.Ordinal))
            {
                // Left by a stop in the middle of a write; the file it was to replace is whole.
                LogTemporarySkipped(_logger, path);
            }
            else if (Load(kind, path, read) is { } item)
            {
                yield return item;
            }
        }
    }

    private T? Load<T>(string kind, string path, Func<GoJsonValue, T?> read)
        where T : class
    {
        try
        {
            if (new FileInfo(path).Length > FileBytesMax)
            {
                LogDamaged(_logger, kind, path, $"larger than {FileBytesMax} bytes");
                return null;
            }

            if (read(GoJsonParser.Parse(File.ReadAllBytes(path))) is { } item)
            {
                return item;
            }

            LogDamaged(_logger, kind, path, "a name is missing");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogDamaged(_logger, kind, path, Configuration.OsError.TextOf(e));
        }
        catch (Exception e) when (e is GoJsonException or ArgumentOutOfRangeException)
        {
            // One damaged file must not keep the agent, and with it all other services, from starting.
            LogDamaged(_logger, kind, path, e.Message);
        }

        return null;
    }

    /// <summary>Writes all files before it renames the first, so that a full or unwritable disk changes none of them.</summary>
    private void Write(FileContent[] files, bool durable)
    {
        using JobWork work = Job.Begin();
        lock (_lock)
        {
            string path = string.Empty;
            try
            {
                foreach (FileContent file in files)
                {
                    path = file.Path;
                    WriteTemporary(file, durable);
                }

                // Two checks of one service may have the same ID. The later one has overwritten the other's temporary file.
                foreach (FileContent file in files.DistinctBy(static file => file.Path, StringComparer.Ordinal))
                {
                    path = file.Path;
                    NativeFiles.Replace(path + TemporarySuffix, path);
                    File.Delete(Path.Combine(file.Directory, LaterFileName(file.Id)));
                    if (durable)
                    {
                        PhysicalFileSystem.Instance.FlushDirectory(file.Directory);
                    }
                }
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                foreach (FileContent file in files)
                {
                    Try(() => Remove(file.Path + TemporarySuffix));
                }

                throw new RegistrationStoreException("write", path, e);
            }
        }

        work.Succeeded();
    }

    private static void WriteTemporary(FileContent file, bool durable)
    {
        using var content = new PooledBuffer();
        file.Write(new GoJsonWriter(content, pretty: false));
        CreatePrivateDirectory(file.Directory);
        using FileStream stream = PrivateFile.Create(file.Path + TemporarySuffix);
        stream.Write(content.Span);
        stream.Flush(flushToDisk: durable);
    }

    private bool Try(Action change)
    {
        try
        {
            change();
            return true;
        }
        catch (RegistrationStoreException failure)
        {
            if (_warnings.TryTake(WarningsPerSecond, burst: 1))
            {
                LogNotUpdated(_logger, failure.Message);
            }

            return false;
        }
    }

    private void Remove(string directory, string id)
    {
        Remove(Path.Combine(directory, LaterFileName(id)));
        Remove(Path.Combine(directory, FileName(id)));
    }

    private void Remove(string path)
    {
        using JobWork work = Job.Begin();
        lock (_lock)
        {
            try
            {
                File.Delete(path);
            }
            catch (DirectoryNotFoundException)
            {
                // Nothing was ever saved there.
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw new RegistrationStoreException("remove", path, e);
            }
        }
    }

    private static void CreatePrivateDirectory(string directory)
    {
        if (!Directory.Exists(directory))
        {
            PhysicalFileSystem.Instance.CreateDirectory(directory);
        }
    }

    /// <summary>An id may hold any character, its hash none that a file name may not. Consul's choice; nothing secret hangs on it.</summary>
    private static string FileName(string id) => Convert.ToHexStringLower(MD5.HashData(Encoding.UTF8.GetBytes(id)));

    /// <summary>The name in later releases of Consul. A file left under it would bring back a changed or removed registration.</summary>
    private static string LaterFileName(string id) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(id)));

    [LoggerMessage(EventId = 6200, Level = LogLevel.Error, Message = "Failed decoding {Kind} file: file={File} error=\"{Error}\"")]
    private static partial void LogDamaged(ILogger logger, string kind, string file, string error);

    [LoggerMessage(EventId = 6201, Level = LogLevel.Warning, Message = "Ignoring temporary file: file={File}")]
    private static partial void LogTemporarySkipped(ILogger logger, string file);

    [LoggerMessage(EventId = 6202, Level = LogLevel.Debug, Message = "check state expired, not restoring: check={Check}")]
    private static partial void LogStateExpired(ILogger logger, string check);

    [LoggerMessage(
        EventId = LogEvents.DataDirectoryFailed, Level = LogLevel.Error, Message = "Failed to update the data directory: error={Error}")]
    private static partial void LogNotUpdated(ILogger logger, string error);

    private sealed record FileContent(string Directory, string Id, Action<GoJsonWriter> Write)
    {
        public string Path { get; } = System.IO.Path.Combine(Directory, FileName(Id));
    }
}
