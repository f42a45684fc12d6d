using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Cli.Commands.Kv.History;

internal sealed class RetentionDeleteCommand(Terminal terminal) : KeyCommand(terminal)
{
    protected override string UsageText => """
        Usage: consul kv retention delete [options] PREFIX

          Deletes the rule with exactly this prefix, and purges its versions. The keys
          stay. This needs operator:write, and write access to the prefix.

              $ consul kv retention delete app/

        """;

    protected override bool IsPrefix => true;

    protected override string FailedText => "Error! Did not delete the rule";

    protected override int Execute(ConsulClient client, string key)
    {
        Receive(client, KvHistoryApi.DeleteRule(key));
        Terminal.PrintLine($"Success! Deleted the rule and its versions: {Shown(key)}");
        return ExitCode.Success;
    }
}
