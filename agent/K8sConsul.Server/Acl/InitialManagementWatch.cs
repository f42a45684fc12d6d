using System.Globalization;
using System.Text;
using K8sConsul.Outcomes;
using K8sConsul.Posix;
using K8sConsul.Server.Authorization;
using K8sConsul.State.Watching;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Acl;

/// <summary>
/// Runs on every server, and reports a deleted <see cref="InitialManagementToken"/> for as long as the configuration has it. A file in the
/// data directory carries the deletion over a restart. It has one line: a digest of the secret, and the token's <c>CreateIndex</c>.
/// </summary>
/// <param name="dataDirectory">Null if the server keeps nothing on disk.</param>
internal sealed partial class InitialManagementWatch(
    InitialManagementToken token, AclOptions options, string? dataDirectory, JobBoard jobs, ILogger<InitialManagementWatch> logger)
{
    private const string FileName = "deleted-initial-management";

    private static readonly TimeSpan _askInterval = TimeSpan.FromSeconds(2);

    /// <summary>A secondary datacenter cannot tell a deletion from a restore of the primary, so it revokes and keeps nothing.</summary>
    private readonly string? _path = dataDirectory is null || options.HasPrimaryElsewhere ? null : Path.Combine(dataDirectory, FileName);

    // The CreateIndex in the file; null without a file. After Load, only the loop uses it.
    private ulong? _saved;

    /// <inheritdoc cref="DeletionQueries.AskAsync"/>
    public required Func<string, CancellationToken, Task<ulong>> AskOthers { get; init; }

    public required TimeProvider Time { get; init; }

    /// <summary>Reads the file, or deletes it if the setting or the log is new. Call it before the server takes requests.</summary>
    /// <param name="lastIndex">The end of the server's log.</param>
    public void Load(ulong lastIndex)
    {
        try
        {
            if (File.Exists(_path))
            {
                _saved = lastIndex > 0 ? Parse(File.ReadAllText(_path)) : null;
                if (_saved is null)
                {
                    File.Delete(_path);
                }
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            LogNotLoaded(failure.Message);
        }

        token.Resume(lastIndex, _saved);
    }

    /// <summary>Completes at once if no token is configured.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (!options.IsEnabled || options.InitialManagement.Length == 0)
        {
            return;
        }

        jobs.Probe(options.HasPrimaryElsewhere ? JobKinds.SecondaryManagementToken : JobKinds.DeletedManagementToken, FindError);
        while (true)
        {
            using var watches = new WatchSet();
            ulong? deleted = token.FindDeletion(watches)?.CreateIndex;
            if (deleted != _saved && _path is { } path)
            {
                await LongWork.RunAsync(() => Save(path, deleted), cancellationToken).ConfigureAwait(false);
                _saved = deleted;
            }

            Task change = token.MayHaveMissedDeletion
                ? AskUntilAsync(watches.Signalled, cancellationToken)
                : watches.Signalled.WaitAsync(cancellationToken);
            await change.ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Asks the other servers until one reports a deletion, or until the state has changed. No response is final, because the server that
    /// knows may be down or behind.
    /// </summary>
    private async Task AskUntilAsync(Task changed, CancellationToken cancellationToken)
    {
        do
        {
            token.AdoptDeletion(await AskOthers(token.Digest, cancellationToken).ConfigureAwait(false));
        }
        while (token.MayHaveMissedDeletion
            && await FirstTask.WaitAsync([changed], _askInterval, Time, cancellationToken).ConfigureAwait(false) is null);
    }

    /// <returns>Null if the line is about another secret.</returns>
    private ulong? Parse(string line) => line.TrimEnd().Split(' ') is [var digest, var index]
        && digest == token.Digest
        && ulong.TryParse(index, CultureInfo.InvariantCulture, out ulong createIndex)
            ? createIndex
            : null;

    private void Save(string path, ulong? deleted)
    {
        if (deleted is not { } createIndex)
        {
            File.Delete(path);
            return;
        }

        using FileStream file = FileModes.CreatePrivate(path, FileMode.Create);
        file.Write(Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{token.Digest} {createIndex}\n")));
        file.Flush(flushToDisk: true);
    }

    private string? FindError()
    {
        if (token.FindDeletion() is not { } deletion)
        {
            return null;
        }

        if (options.HasPrimaryElsewhere)
        {
            return deletion.IsUndone ? null : "the primary datacenter has deleted the token, or has restored a snapshot without it";
        }

        return deletion.IsUndone
            ? "the token has been stored again, and is valid; to keep it, give it another description"
            : "the token is refused now, but is stored again when a restarted server becomes the leader";
    }

    [LoggerMessage(1247, LogLevel.Warning, "cannot read whether the initial management token was deleted: error={Error}")]
    private partial void LogNotLoaded(string error);
}
