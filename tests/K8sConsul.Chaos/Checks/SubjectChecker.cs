namespace K8sConsul.Chaos.Checks;

/// <summary>Judges the transactions and the watchers of one subject. Each check returns its first violation, or null.</summary>
internal sealed class SubjectChecker(IReadOnlyList<Transaction> transactions)
{
    private readonly ILookup<int, Transaction> _attempts = transactions.Where(t => !t.MustFail).ToLookup(t => t.Version);
    private readonly Transaction[] _commits = [.. transactions.Where(t => !t.MustFail && t.Index is not null).OrderBy(t => t.Version)];

    /// <summary>Each version is committed once and in order, and the final state includes it.</summary>
    public string? CheckTransactions(int finalVersion)
    {
        Transaction? previous = null;
        foreach (Transaction commit in transactions.Where(t => t.Index is not null).OrderBy(t => t.Version))
        {
            if (commit.MustFail)
            {
                return $"a transaction was committed although its last operation must fail: {commit}";
            }

            if (previous is not null && (previous.Version == commit.Version || previous.Index >= commit.Index))
            {
                return $"two transactions passed conflicting check-and-sets:\n  {previous}\n  {commit}";
            }

            previous = commit;
        }

        return previous?.Version > finalVersion ? $"the final version is {finalVersion}, so this was lost: {previous}" : null;
    }

    /// <summary>Every response is a whole version that had been written, with an index at which that version was current.</summary>
    public string? CheckStates(WatchHistory watch) => watch.Observations
        .Select(seen => WhyImpossible(seen, watch) is { } reason ? $"{watch.Name} saw {seen}: {reason}" : null)
        .FirstOrDefault(violation => violation is not null);

    public static string? CheckOrder(WatchHistory watch)
    {
        var latest = new Dictionary<string, Observation>(StringComparer.Ordinal);
        foreach (Observation seen in watch.Observations)
        {
            if (seen.OrderedWithin is not { } scope)
            {
                continue;
            }

            if (latest.TryGetValue(scope, out Observation? before) && (seen.Index < before.Index || seen.Version < before.Version))
            {
                return $"{watch.Name} went back:\n  {before}\n  {seen}";
            }

            latest[scope] = seen;
        }

        return null;
    }

    public static string? CheckFinalState(WatchHistory watch, int finalVersion)
    {
        string expected = Versions.ContentOf(finalVersion, watch.Source);
        if (watch.Observations is not [.., { } last])
        {
            return $"{watch.Name} never got a response";
        }

        return last.Content == expected ? null : $"{watch.Name} stayed at {last}, but the final state is [{expected}]";
    }

    private string? WhyImpossible(Observation seen, WatchHistory watch)
    {
        string expected = Versions.ContentOf(seen.Version, watch.Source);
        if (seen.Content != expected)
        {
            return $"version {seen.Version} is [{expected}]";
        }

        if (seen.Version > 0 && !_attempts[seen.Version].Any(attempt => attempt.Invoked <= seen.Returned))
        {
            return "no transaction can have written this version by then";
        }

        // During faults the outcome of a version is often unknown. The nearest acknowledged ones then give the bounds.
        if (Array.FindLast(_commits, commit => commit.Version <= seen.Version) is { } last && seen.Index < last.Index)
        {
            return $"version {last.Version} was written at index {last.Index}";
        }

        int replacement = Versions.NextVisible(seen.Version, watch.Source);
        Transaction? next = Array.Find(_commits, commit => commit.Version >= replacement);
        if (next?.Index <= seen.Index)
        {
            return $"version {next.Version} replaced it at index {next.Index}";
        }

        return watch.IsCurrent && next?.Returned < seen.Invoked ? $"version {next.Version} was acknowledged before the request" : null;
    }
}
