using K8sConsul.Clustering.Releases;
using K8sConsul.Logging;
using K8sConsul.Mesh;
using K8sConsul.Storage;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Consensus;

/// <summary>This server's <see cref="FormatLedger"/>, with its file. Any thread may use it.</summary>
internal sealed partial class KnownFormats
{
    /// <summary>Keeps two changes from overwriting each other.</summary>
    private readonly Lock _lock = new();
    private readonly LongWork _disk = new();
    private readonly RaftHost _raft;
    private readonly LineFile? _file;
    private readonly ILogger<KnownFormats> _logger;
    private volatile FormatLedger _ledger;

    /// <summary>What the file holds. It differs from <see cref="_ledger"/> only during a write, and after a failed one.</summary>
    private volatile FormatLedger _stored;

    /// <param name="creator">See <see cref="DirectoryOrigin"/>.</param>
    /// <exception cref="StorageException">The disk failed.</exception>
    public KnownFormats(RaftHost raft, RaftStorage storage, FormatVersion creator, ILogger<KnownFormats> logger)
    {
        _raft = raft;
        _file = storage.FormatsFile;
        _logger = logger;
        _stored = Load();
        _ledger = _stored.AtStart(raft.History.Self, FormatVersions.Current, creator, isLogEmpty: storage.Log.Last == default);
        Store();
    }

    public FormatLedger Ledger => _ledger;

    /// <summary>Adds observations, or the entries of another server's ledger. It waits for the disk if they are news.</summary>
    public Task AddAsync(IEnumerable<KnownFormat> facts, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            _ledger = _ledger.With(facts).Trim(_raft.History.Self, _raft.View.Configuration);
        }

        return _ledger.Entries.SequenceEqual(_stored.Entries) ? Task.CompletedTask : _disk.QueueAsync(Store, cancellationToken);
    }

    private FormatLedger Load()
    {
        try
        {
            return _file?.Read(FormatLedger.Parse) ?? FormatLedger.Empty;
        }
        catch (StorageDamagedException damage)
        {
            LogDamaged(damage.Path);
            return FormatLedger.Empty;
        }
    }

    private void Store()
    {
        FormatLedger ledger = _ledger;
        if (ledger.Entries.SequenceEqual(_stored.Entries))
        {
            return;
        }

        try
        {
            _file?.Write(ledger.ToString());
            _stored = ledger;
        }
        catch (StorageException failure)
        {
            // The other servers keep the same ledger, so a full disk need not stop this one.
            LogNotStored(failure.Message);
        }
    }

    [LoggerMessage(1381, LogLevel.Warning, "the list of the servers' format versions is damaged, and is rebuilt: file={File}")]
    private partial void LogDamaged(string file);

    [LoggerMessage(
        LogEvents.KnownFormatsNotStored, LogLevel.Warning, "failed to store the list of the servers' format versions: error={Error}")]
    private partial void LogNotStored(string error);
}
