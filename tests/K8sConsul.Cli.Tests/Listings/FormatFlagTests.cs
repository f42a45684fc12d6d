namespace K8sConsul.Cli.Tests.Listings;

public sealed class FormatFlagTests
{
    private static readonly Terminal _nowhere = new(Stream.Null, Stream.Null, () => Stream.Null, _ => null, TimeProvider.System);

    /// <summary>The last words of commands that change something or run a process, and list nothing.</summary>
    private static readonly string[] _actions =
    [
        "agent", "create", "debug", "delete", "deregister", "dev", "establish", "event", "exec", "export", "expose", "force-leave",
        "generate-token", "import", "join", "keygen", "leave", "lock", "login", "logout", "monitor", "proxy", "envoy", "put", "recover",
        "redirect-traffic", "register", "reload", "remove-peer", "restore", "run", "save", "set-agent-token", "set-config", "template",
        "transfer-leader", "translate-rules", "validate", "write", "purge", "rollback", "set", "replace-entry", "sync", "raise-format",
        "switch",
    ];

    /// <summary>Commands that always print JSON, or print one answer and no list.</summary>
    private static readonly string[] _others =
    [
        "config read", "connect ca get-config", "snapshot decode", "watch",
        "acl templated-policy preview", "intention check", "intention get", "operator raft show-entry", "rtt",
    ];

    /// <summary>A new command fails this test until it has the flag or is entered above.</summary>
    [Fact]
    public void Every_command_that_lists_something_offers_JSON()
    {
        IEnumerable<string> without = CommandTable.Entries
            .Select(entry => entry.Key)
            .Where(name => !_actions.Contains(name.Split(' ')[^1]) && !_others.Contains(name))
            .Where(name => CommandTable.Create(name, _nowhere) is { } command and not CommandGroup
                && !command.OfferedFlags.Any(flag => flag.Name == "format"));
        Assert.Equal(string.Empty, string.Join(", ", without));
    }
}
