using K8sConsul.Agent.Local.Storage;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Local;

/// <summary>A change waits for the disk, so callers on the thread pool hand it to the registry's own thread.</summary>
public sealed partial class LocalRegistry
{
    /// <summary>An application that exits may not wait for the response to its deregistration, which must happen all the same.</summary>
    private static readonly TimeSpan _abandonedChangeGrace = TimeSpan.FromSeconds(5);

    /// <summary>An application that waited longer for the response to a report could miss its next one.</summary>
    private static readonly TimeSpan _reportPatience = TimeSpan.FromSeconds(1);

    private readonly LongWork _disk = new();
    private readonly Lock _reportsLock = new();

    /// <summary>The newest report of each check, until it is saved.</summary>
    private readonly Dictionary<string, PersistedCheckState> _unsavedReports = new(StringComparer.Ordinal);

    /// <summary>Null unless a save of the reports is queued and has not begun.</summary>
    private Task? _nextSave;

    /// <summary>Runs code that calls the methods which change the registry.</summary>
    /// <param name="cancellationToken">Drops the change if it still has not begun some seconds later.</param>
    public async Task<T> ChangeAsync<T>(Func<T> change, CancellationToken cancellationToken)
    {
        try
        {
            return _store is null ? change() : await ChangeOnDiskAsync(change, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _changed.Set();
        }
    }

    private async Task<T> ChangeOnDiskAsync<T>(Func<T> change, CancellationToken cancellationToken)
    {
        using var abandoned = new CancellationTokenSource(Timeout.InfiniteTimeSpan, _time);
        await using (cancellationToken.Register(() => abandoned.CancelAfter(_abandonedChangeGrace)).ConfigureAwait(false))
        {
            return await _disk.QueueAsync(change, abandoned.Token).ConfigureAwait(false);
        }
    }

    /// <summary>Saves the reports that <see cref="UpdateTtl"/> has taken. If the disk is slow, it returns before they are saved.</summary>
    public async Task SaveReportsAsync()
    {
        if (_store is null)
        {
            return;
        }

        Task saving;
        lock (_reportsLock)
        {
            // It has failed without beginning if the system refused the thread.
            if (_nextSave is null or { IsFaulted: true })
            {
                _nextSave = _disk.QueueAsync(SaveReports, CancellationToken.None);
            }

            saving = _nextSave;
        }

        try
        {
            await saving.WaitAsync(_reportPatience, _time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // The save stays queued, and the store's job reports the slow disk.
        }
    }

    /// <summary>For a shutdown: waits for the queued changes and saves all reports, however slow the disk is.</summary>
    public Task FlushAsync() => _store is null ? Task.CompletedTask : _disk.QueueAsync(SaveReports, CancellationToken.None);

    internal void SaveReports()
    {
        PersistedCheckState[] reports;
        lock (_reportsLock)
        {
            reports = [.. _unsavedReports.Values];
            _unsavedReports.Clear();
            _nextSave = null;
        }

        // A report takes no lock, so it may have been kept just after its check was removed.
        foreach (PersistedCheckState report in reports.Where(report => _state.Current.Checks.ContainsKey(report.CheckId)))
        {
            _store!.SaveState(report);
        }
    }

    private void KeepReport(PersistedCheckState report)
    {
        lock (_reportsLock)
        {
            _unsavedReports[report.CheckId] = report;
        }
    }

    /// <summary>A report that was saved later would give its status to the next check with the same ID.</summary>
    private void StopCheck(string checkId)
    {
        _runner.Stop(checkId);
        lock (_reportsLock)
        {
            _unsavedReports.Remove(checkId);
        }
    }
}
