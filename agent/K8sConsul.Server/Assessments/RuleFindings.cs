using K8sConsul.Acl;
using K8sConsul.Mesh;
using K8sConsul.Mesh.Reviews;
using K8sConsul.Outcomes;
using K8sConsul.Server.ConfigEntries;
using K8sConsul.State;
using K8sConsul.Timing;

namespace K8sConsul.Server.Assessments;

/// <summary>The warnings about all config entries, as notices. It reviews the entries again only after one has changed.</summary>
internal sealed class RuleFindings(StateStore store, TimeProvider time)
{
    /// <summary>A reader then gets the former result. A warning must not make <c>consul status</c> miss its deadline.</summary>
    private static readonly TimeSpan _patience = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();

    // Guarded by _gate. At most one review runs, and it is that of the entries at _index.
    private Task<Warned[]> _review = Task.FromResult<Warned[]>([]);
    private ulong _index;
    private Warned[] _former = [];

    public async Task<IEnumerable<PartFinding>> ReadAsync(Authorizer reader, CancellationToken cancellationToken)
    {
        // The entries are then those of a copy that is not in use.
        if (store.Current.Migration.UsesSource)
        {
            return [];
        }

        (Task<Warned[]> review, Warned[] former) = Refresh();
        if (!review.IsCompleted)
        {
            await FirstTask.WaitAsync([review], _patience, time, cancellationToken).ConfigureAwait(false);
        }

        Warned[] found = review.IsCompleted ? await review.ConfigureAwait(false) : former;
        return found.GroupBy(static one => AreaOf(one.Entry), (area, all) => FindingOf(area, [.. all], reader), StringComparer.Ordinal);
    }

    private static Warned[] Review(IConfigEntries entries)
    {
        var review = new ConfigReview(entries);
        IEnumerable<ConfigEntry> reviewed = EntryReview.Kinds.SelectMany(entries.OfKind).Concat(ProviderReview.InUse(entries));
        return [.. reviewed.SelectMany(review.About, static (entry, it) => new Warned(entry, it))];
    }

    private static string AreaOf(ConfigEntry entry) =>
        entry.Kind is ConfigEntryKinds.HttpRoute or ConfigEntryKinds.TcpRoute or ConfigEntryKinds.ApiGateway ? "gateways" : "mesh";

    private static PartFinding FindingOf(string area, Warned[] all, Authorizer reader)
    {
        (string summary, string advice) = FindingTexts.Of(FindingNames.RuleWarning, area, degrades: false);
        return new PartFinding(FindingNames.RuleWarning, area, Degrades: false, summary, advice, all.Length)
        {
            Cases = [.. all.Take(PartFinding.CasesMax).Select(one => CaseOf(one, reader))],
        };
    }

    private static FindingCase CaseOf(Warned found, Authorizer reader) => reader.MayRead(found.Entry)
        ? new FindingCase(
            FindingCase.ConfigEntry,
            Subject: ReportLimits.Cut(found.Warning.Place.Owner, ReportLimits.NameLengthMax),
            Error: ReportLimits.CutError(found.Warning.Text))
        : new FindingCase(FindingCase.ConfigEntry, Hidden: true);

    private (Task<Warned[]> Review, Warned[] Former) Refresh()
    {
        StateSnapshot state = store.Current;
        lock (_gate)
        {
            if (_review.IsCompleted && _index != state.ConfigEntriesIndex)
            {
                _index = state.ConfigEntriesIndex;

                // Other readers share the review, so the one that starts it cannot cancel it.
                _review = LongWork.RunAsync(() => Remember(Review(state.ConfigEntryView())), CancellationToken.None);
            }

            return (_review, _former);
        }
    }

    private Warned[] Remember(Warned[] found)
    {
        lock (_gate)
        {
            _former = found;
        }

        return found;
    }

    private sealed record Warned(ConfigEntry Entry, RuleWarning Warning);
}
