using K8sConsul.Cli.Commands.Kv.History;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;
using K8sConsul.State.Records;

namespace K8sConsul.Cli.Commands.Kv.Sync;

internal sealed partial class SyncCommand : WritingCommand
{
    /// <summary>The exit code of <c>-check</c> for a prefix that differs.</summary>
    private const int Drift = 2;

    private const int DefaultValueBytesMax = 512 * 1024;

    private readonly Flag<bool> _allowWipe;
    private readonly Flag<bool> _check;
    private readonly ListFlag<string> _exclude;
    private readonly Flag<string> _exportPrefix;
    private readonly Flag<bool> _outsideLinks;
    private readonly Flag<bool> _prune;
    private string _source = string.Empty;

    public SyncCommand(Terminal terminal)
        : base(terminal)
    {
        _allowWipe = Flags.Bool("allow-wipe", "Let -prune delete all settings of the prefix, or those of a folder that is empty.");
        _check = Flags.Bool("check", "Show the difference, change nothing, and exit with 2 if there is one.");
        _exclude = Flags.Strings(
            "exclude", "A `pattern` of names that are neither written nor deleted, such as \"*.md\" or \"local/\". May be repeated.");
        _exportPrefix = Flags.String("export-prefix", "The `prefix` that the keys have in the export, if it is not PREFIX.");
        _outsideLinks = Flags.Bool("outside-links", "Also follow symbolic links that lead out of the directory.");
        _prune = Flags.Bool("prune", "Delete the keys that the source does not have.");
    }

    protected override string UsageText => """
        Usage: consul kv sync [options] SOURCE PREFIX

          Makes the keys below a prefix equal to the files of a directory. The command
          shows the difference, and then writes it in one transaction. If other
          settings of the prefix change meanwhile, it tries again. Values keep their
          bytes. Locks and the keys of sessions are left as they are, and the files of
          Git and of editors are skipped.

              $ consul kv sync -prune -message="$(git rev-parse HEAD)" ./settings app/

          Fail a CI job if somebody has changed the keys by hand:

              $ consul kv sync -prune -check ./settings app/

          SOURCE can also be a file from "consul kv export", or - for standard input:

              $ consul kv export test/ | consul kv sync -export-prefix=test/ - app/

        """;

    protected override bool IsPrefix => true;

    protected override bool IsDryRun => base.IsDryRun || _check.Value;

    /// <summary>A key that the token cannot see is not compared.</summary>
    protected override bool ReportsPartialResults => true;

    protected override string FailedText => "Error! Did not sync";

    protected override string Noun => "sync";

    protected override string Participle => "synced";

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (HasTooMany(arguments, 2))
        {
            return ExitCode.Failure;
        }

        // An empty argument is usually a shell variable that is not set.
        if (arguments is not [{ Length: > 0 } source, ..])
        {
            return Fail("Error! Missing SOURCE argument");
        }

        if (arguments is [_, ['-', ..] flag])
        {
            return Fail($"Error! The option {GoText.Quote(flag)} must come before SOURCE and PREFIX");
        }

        _source = source;
        return base.Execute([.. arguments.Skip(1)]);
    }

    protected override int Execute(ConsulClient client, string key)
    {
        string prefix = FolderOf(key);
        foreach (string pattern in _exclude.Values)
        {
            if (Exclusions.FindMistake(pattern, prefix) is { } mistake)
            {
                return Fail($"Error! -exclude {GoText.Quote(pattern)} {mistake}");
            }
        }

        var exclusions = new Exclusions(_exclude.Values);
        SyncSource source;
        try
        {
            source = ReadSource(prefix, exclusions);
        }
        catch (SyncSourceException failure)
        {
            return Fail($"{FailedText}: {failure.Message}");
        }

        Reading reading = ReadPrefix();
        if (reading.Plan.Writes.Changes.FirstOrDefault(static change => change.Current is null) is { } missing && IsDryRun)
        {
            // A list leaves out what the token may not read, whereas the request for one such key fails.
            Receive(client, KvApi.Get(missing.Key, ReadOptions));
        }

        if (reading.Accident is { } accident)
        {
            return RefuseAccident(accident);
        }

        return Present(reading.Plan, Shown(prefix)) ?? WriteUntilEqual(client, reading, ReadPrefix, $"in {Shown(prefix)}");

        Reading ReadPrefix()
        {
            List<KvPair> present = Read(client, KvApi.List(prefix, ReadOptions));
            var check = SettingsCheck.Of(prefix, present);
            present.RemoveAll(entry => exclusions.Covers(entry.Key[prefix.Length..]) || source.Skips(entry.Key[prefix.Length..]));
            var plan = new SyncPlan(prefix, source.Keys, present, ReadExpiring(client, prefix), _prune.Value);
            return new Reading(present, check, plan, _allowWipe.Value ? null : FindAccident(source, plan, prefix));
        }
    }

    private int RefuseAccident(string accident) => Fail($"{FailedText}: {accident}. If that is intended, add -allow-wipe");

    /// <summary>A failed checkout or a wrong prefix looks like a source from which all settings were removed.</summary>
    /// <returns>Null if nothing suggests such a mistake.</returns>
    private string? FindAccident(SyncSource source, SyncPlan plan, string prefix)
    {
        if (!source.Keys.Exists(static wanted => wanted.Name.Length > 0 && !LockFlags.Contains(wanted.Flags ?? 0)))
        {
            return $"{GoText.Quote(_source)} has no keys";
        }

        IReadOnlyList<string> deleted = _prune.Value ? plan.Surplus : [];
        if (deleted.Count > 0 && !plan.SharesKeys)
        {
            return $"{Shown(prefix)} has no key of the source, so -prune would delete all its settings: {KeyNames.Of(deleted)}";
        }

        return source.EmptyFolders.FirstOrDefault(HasDeletion) is { } empty
            ? $"the folder {GoText.Quote(empty)} of the source is empty, so -prune would delete all keys below it"
            : null;

        bool HasDeletion(string folder) => deleted.Any(key => key.AsSpan(prefix.Length).StartsWith(folder, StringComparison.Ordinal));
    }

    /// <summary>The prefix is always a folder, so that a sync of <c>app</c> cannot delete <c>apple/k</c>.</summary>
    private static string FolderOf(string prefix) => prefix.Length == 0 || prefix.EndsWith('/') ? prefix : prefix + "/";

    /// <exception cref="SyncSourceException">It cannot be read whole.</exception>
    private SyncSource ReadSource(string prefix, Exclusions exclusions)
    {
        if (_source == "-" || !Directory.Exists(_source))
        {
            return new SyncSource(ReadExport(prefix).FindAll(key => !exclusions.Covers(key.Name)), Skipped: [], EmptyFolders: []);
        }

        if (_exportPrefix.IsSet)
        {
            throw new SyncSourceException("-export-prefix needs an export, and the source is a directory");
        }

        var directory = new DirectorySource(_source, exclusions, _outsideLinks.Value);
        List<SourceKey> keys = directory.Read();
        if (directory.Skipped.Count > 0)
        {
            Terminal.Print($"Skipped the files of tools: {KeyNames.Of(directory.Skipped)}.");
        }

        return new SyncSource(keys, [.. directory.Skipped], directory.EmptyFolders);
    }

    private List<SourceKey> ReadExport(string prefix)
    {
        // "consul kv import" takes a file as @FILE, so that form works too.
        string argument = _source is "-" or ['@', ..] ? _source : "@" + _source;
        byte[] data = DataArgument.TryLoad(argument, Terminal, out string error) ?? throw new SyncSourceException(error);
        List<string> warnings = [];
        string exported = _exportPrefix.IsSet ? FolderOf(_exportPrefix.Value.TrimStart('/')) : prefix;
        List<SourceKey> keys = ExportSource.Read(data, exported, warnings);
        warnings.ForEach(Warn);
        return keys;
    }

    private HashSet<string> ReadExpiring(ConsulClient client, string prefix)
    {
        HashSet<string> keys = new(StringComparer.Ordinal);
        string after = string.Empty;
        try
        {
            do
            {
                KvTtlPage page = Receive(client, KvHistoryApi.Deadlines(prefix, new() { Recurse = true, After = after }, ReadOptions));
                keys.UnionWith(page.Entries.Select(static entry => entry.Key));
                after = page.Next;
            }
            while (after.Length > 0);
        }
        catch (ConsulException failure) when (failure.StatusCode == 404)
        {
            // Older servers and HashiCorp's have no keys that expire.
        }

        return keys;
    }

    /// <summary>Shows the difference and the warnings.</summary>
    /// <param name="prefix">As the user types it.</param>
    /// <returns>The exit code, or null if there is something to write.</returns>
    private int? Present(SyncPlan plan, string prefix)
    {
        Show(plan.Writes);
        if (plan.FreeLocks.Count > 0 && _prune.Value)
        {
            Warn($"Keys that a session wrote last may be free locks, and are not deleted: {KeyNames.Of(plan.FreeLocks)}.");
        }

        if (plan.Locks.Count > 0)
        {
            Warn($"Locks and the keys of sessions differ from the source, and are left as they are: {KeyNames.Of(plan.Locks)}.");
        }

        if (plan.Surplus.Count > 0 && !_prune.Value)
        {
            Warn($"Keys that the source does not have are left as they are: {KeyNames.Of(plan.Surplus)}. -prune deletes them.");
        }

        int differing = plan.Writes.Changes.Count + plan.Locks.Count;
        if (_check.Value && differing > 0)
        {
            Terminal.Print($"Drift: {prefix} differs from the source in {KeyNames.Count(differing)}.");
            return Drift;
        }

        // With -exclude, the hidden keys may be those that the user has excluded.
        if (IsFiltered && _prune.Value && _exclude.Values.Count == 0)
        {
            if (_check.Value)
            {
                return Fail($"Error! Cannot check {prefix}: it has keys that the token may not read. Name them with -exclude");
            }

            Warn("Keys that the token may not read are not deleted.");
        }

        if (plan.Writes.Changes.Count > 0)
        {
            WarnOfLargeValues(plan.Writes);
            if (_prune.Value && plan.Surplus.Count > 0)
            {
                Terminal.Print($"The sync deletes {KeyNames.Count(plan.Surplus.Count)}.");
            }

            return null;
        }

        Terminal.Print($"Nothing to sync: no {(differing == 0 ? "key" : "other key")} of the source differs in {prefix}.");
        return ExitCode.Success;
    }

    /// <summary>Only a write shows the servers' own limit, so a dry run compares with the default.</summary>
    private void WarnOfLargeValues(KeyWrites writes)
    {
        string[] large = [.. writes.Changes.Where(static one => one.Value?.Length > DefaultValueBytesMax).Select(static one => one.Key)];
        if (IsDryRun && large.Length > 0)
        {
            Warn($"Values above {DefaultValueBytesMax} bytes are refused unless limits.kv_max_value_size is raised: {KeyNames.Of(large)}.");
        }
    }
}
