using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Cli.Commands.Kv.History;

internal sealed class PurgeCommand : KeyCommand
{
    private readonly Flag<bool> _recurse;

    public PurgeCommand(Terminal terminal)
        : base(terminal)
    {
        _recurse = Flags.Bool("recurse", "Purge all keys with the given prefix.");
    }

    protected override string UsageText => """
        Usage: consul kv purge [options] KEY_OR_PREFIX

          Erases the earlier versions of a key from its history. The present value
          stays, so change or delete the key first. It is an error if there are no
          earlier versions.

          Former values remain in backups, and for a while in the servers' Raft logs.
          Treat a leaked secret as leaked.

              $ consul kv purge app/password

        """;

    protected override bool IsPrefix => _recurse.Value;

    protected override string FailedText => "Error! Did not purge the history";

    protected override int Execute(ConsulClient client, string key)
    {
        if (!Receive(client, KvHistoryApi.Purge(key, _recurse.Value)))
        {
            return Fail($"{FailedText}: check the name{(_recurse.Value ? string.Empty : ", and add -recurse for a folder")}");
        }

        Terminal.PrintLine($"Success! Purged the history of: {Shown(key)}");
        return ExitCode.Success;
    }
}
