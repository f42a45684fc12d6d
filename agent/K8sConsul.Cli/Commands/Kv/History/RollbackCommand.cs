using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;

namespace K8sConsul.Cli.Commands.Kv.History;

internal sealed class RollbackCommand : WritingCommand
{
    /// <summary>A time further ahead is probably a local one, and no difference between the clocks.</summary>
    private static readonly TimeSpan _futureMax = TimeSpan.FromMinutes(1);

    private readonly Flag<bool> _partial;
    private readonly Flag<bool> _recurse;
    private readonly Flag<string> _time;
    private readonly Flag<ulong> _to;
    private readonly Flag<ulong> _undo;

    /// <summary>The value of <c>-time</c>, once the flags are checked; null without that flag.</summary>
    private DateTimeOffset? _moment;

    public RollbackCommand(Terminal terminal)
        : base(terminal)
    {
        _partial = Flags.Bool("partial", "With -recurse: leave the keys that cannot be rolled back, and roll back the others.");
        _recurse = Flags.Bool("recurse", "Roll back all keys with the given prefix. This deletes the keys that were created later.");
        _time = Flags.String(
            "time", "The `time` to return to, such as \"2026-03-01 14:30\" in UTC, 2026-03-01T15:30:00+01:00, or 2h for two hours ago.");
        _to = Flags.Uint("to", "The `index` to return to, from \"consul kv history\". The change at that index is kept.");
        _undo = Flags.Uint("undo", "The `index` of one change to undo. Later changes of other keys are kept.");
    }

    protected override string UsageText => """
        Usage: consul kv rollback [options] -to=INDEX KEY_OR_PREFIX
               consul kv rollback [options] -time=TIME KEY_OR_PREFIX
               consul kv rollback [options] -undo=INDEX KEY_OR_PREFIX

          Returns a key to an earlier state. The command shows the difference, and then
          writes it in one transaction, which becomes a new version. It changes nothing
          if a key changes meanwhile, or if the history is incomplete. Locks and the
          keys of sessions are left as they are.

              $ consul kv rollback -to=844 app/port

          See what a rollback of a folder to its state of two hours ago would change:

              $ consul kv rollback -recurse -dry-run -time=2h app/

          Undo one change, and keep those that came after it:

              $ consul kv rollback -recurse -undo=851 app/

        """;

    protected override bool IsPrefix => _recurse.Value;

    protected override string FailedText => "Error! Did not roll back";

    protected override string Noun => "rollback";

    protected override string Participle => "rolled back";

    private bool IsUndo => _undo.Value > 0;

    /// <summary>The earlier state, as messages name it.</summary>
    private string Target => _moment is { } time ? $"{VersionText.TimeOf(time)} UTC" : $"index {_to.Value}";

    protected override string? FindMistake()
    {
        if (_partial.Value && !_recurse.Value)
        {
            return "-partial needs -recurse";
        }

        return new[] { _to.Value > 0, _time.IsSet, IsUndo }.Count(static isGiven => isGiven) switch
        {
            0 => "Missing -to, -time or -undo. \"consul kv history\" shows the indexes and times",
            1 => _time.IsSet ? ReadTime() : null,
            _ => "Cannot specify more than one of -to, -time and -undo",
        };
    }

    protected override int Execute(ConsulClient client, string key)
    {
        if (!Exists(client, key, _recurse.Value))
        {
            int code = Fail($"{FailedText}: there is neither a key nor a history for {GoText.Quote(Shown(key))}");
            HintAtKeysBelow(client, key);
            return code;
        }

        List<KvPastPage> pages = ReadChanges(client, key);
        var plan = new RollbackPlan(pages, _moment is null ? "that index" : "that time", _partial.Value, isOneKey: !_recurse.Value);
        if (plan.IsRefused)
        {
            return Refuse(plan, pages[0]);
        }

        if (!_recurse.Value && plan.Locks.Count > 0)
        {
            return Fail(pages[0].Keys[0].Current is { Session.Length: > 0 }
                ? $"{FailedText}: a session holds a lock on {GoText.Quote(key)}. Release it first"
                : $"{FailedText}: {GoText.Quote(key)} has the flags of a lock, and is not a setting");
        }

        Show(plan.Writes);
        WarnOfExceptions(plan, pages[0]);
        if (plan.Writes.Changes.Count > 0)
        {
            string scope = IsUndo ? $"to the state before the change at index {_undo.Value}" : $"from index {pages[0].Index} to {Target}";
            return Write(client, plan.Writes, scope);
        }

        string which = plan.Obstacle is null && plan.Locks.Count == 0 ? "key" : "other key";
        string state = IsUndo ? $"before the change at index {_undo.Value}" : $"at {Target}";
        Terminal.Print($"Nothing to roll back: no {which} differs from its state {state}.");
        HintAtKeysBelow(client, key);
        return ExitCode.Success;
    }

    /// <returns>What is wrong with <c>-time</c>; null if nothing is.</returns>
    private string? ReadTime()
    {
        DateTimeOffset now = Terminal.Clock.GetUtcNow();
        _moment = PastTime.Parse(_time.Value, now);
        if (_moment is null)
        {
            return $"Invalid -time {GoText.Quote(_time.Value)}. Give a time such as \"2026-03-01 14:30\", or a duration such as 2h";
        }

        return _moment > now + _futureMax ? $"-time is in the future. Without a zone it is in UTC, now {VersionText.TimeOf(now)}" : null;
    }

    /// <summary>Whether the name has a history, or else a key.</summary>
    private bool Exists(ConsulClient client, string key, bool isPrefix)
    {
        var first = new KvPageOptions { Recurse = isPrefix, Limit = 1 };
        if (Receive(client, KvHistoryApi.Versions(key, first, onlyDeleted: false, ReadOptions).WithFlag("novalues")).Versions.Count > 0)
        {
            return true;
        }

        return isPrefix
            ? Receive(client, KvApi.Keys(key, separator: "/", ReadOptions)).Count > 0
            : Receive(client, KvApi.Get(key, ReadOptions)) is not null;
    }

    private void HintAtKeysBelow(ConsulClient client, string key)
    {
        string folder = key.EndsWith('/') ? key : key + "/";
        try
        {
            if (!_recurse.Value && Exists(client, folder, isPrefix: true))
            {
                Terminal.Hint($"For the keys below {GoText.Quote(folder)}, add -recurse.");
            }
        }
        catch (ConsulException failure) when (failure.StatusCode == 403)
        {
            // The token may write only the key itself, so it could not roll back the folder.
        }
    }

    private List<KvPastPage> ReadChanges(ConsulClient client, string key)
    {
        List<KvPastPage> pages = [];
        do
        {
            var options = new KvPageOptions { Recurse = _recurse.Value, After = pages.LastOrDefault()?.Next };
            pages.Add(Receive(client, RequestFor(key, options, pages.FirstOrDefault())));
        }
        while (pages[^1].Next.Length > 0);

        return pages;
    }

    /// <param name="first">The first page, if it was read. It has the index of a time, which the other pages must use too.</param>
    private ConsulRequest<KvPastPage> RequestFor(string key, KvPageOptions options, KvPastPage? first)
    {
        if (IsUndo)
        {
            return KvHistoryApi.Undo(key, _undo.Value, options, ReadOptions);
        }

        return _moment is { } time && first is null
            ? KvHistoryApi.ChangedSince(key, time, options, ReadOptions)
            : KvHistoryApi.At(key, first?.At ?? _to.Value, options, onlyChanged: true, ReadOptions);
    }

    private int Refuse(RollbackPlan plan, KvPastPage page)
    {
        Terminal.Error($"{FailedText}: {plan.Obstacle}");
        if (_recurse.Value)
        {
            Terminal.Hint("-partial rolls back only the keys that are not affected.");
        }

        // A key's first version is older than its rule, so users will try an index that the prefix as a whole lacks.
        if (_recurse.Value && !plan.IsComplete && page.CompleteFrom > 0)
        {
            Terminal.Hint($"The earliest index at which all keys of this prefix are known is {page.CompleteFrom}.");
        }

        return ExitCode.Failure;
    }

    private void WarnOfExceptions(RollbackPlan plan, KvPastPage page)
    {
        if (plan.Obstacle is { } obstacle)
        {
            Warn($"Some keys are left as they are, because {obstacle}.");
        }

        if (plan.Locks.Count > 0)
        {
            Warn($"Locks and the keys of sessions are left as they are: {KeyNames.Of(plan.Locks)}.");
        }

        if (!_recurse.Value && page.Keys is [{ Lock: true, Key: var key }])
        {
            Warn($"A session has held {GoText.Quote(key)}. The rollback gives it to no session, so it stays until it is deleted.");
        }

        if (page.Overwritten is { } overwritten)
        {
            Warn($"Keys such as {GoText.Quote(overwritten)} are left as they are, because their history does not reach back that far.");
        }

        if (page.SameMessageAt > 0)
        {
            Warn("Another change has the same message, as after a deployment that was repeated, and stays in effect. "
                + $"If it is part of the same deployment, run this again with -undo={page.SameMessageAt}.");
        }

        foreach (string prefix in plan.Excluded)
        {
            Warn($"The keys below {GoText.Quote(prefix)} that have no history are left as they are.");
        }
    }
}
