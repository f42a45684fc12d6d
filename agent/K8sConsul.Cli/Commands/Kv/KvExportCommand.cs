using System.Buffers;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;

namespace K8sConsul.Cli.Commands.Kv;

internal sealed class KvExportCommand(Terminal terminal)
    : ClientCommand(terminal, ClientFlagSets.Server | ClientFlagSets.Namespace)
{
    protected override string UsageText => """
        Usage: consul kv export [KEY_OR_PREFIX]

          Prints all keys with a prefix as JSON. "consul kv import" reads this format.
          It has neither the history nor the deadlines of keys; a snapshot has both.

              $ consul kv export vault

        """;

    /// <summary>An export is often a backup, whose gaps must not go unnoticed.</summary>
    protected override bool ReportsPartialResults => true;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (HasTooMany(arguments, 1))
        {
            return ExitCode.Failure;
        }

        string prefix = arguments.Count == 0 ? string.Empty : arguments[0];
        prefix = prefix.StartsWith('/') ? prefix[1..] : prefix;
        using ConsulClient? client = TryConnect();
        if (client is null
            || !TrySend(client, KvApi.List(prefix, Http.Query), "Error querying Consul agent", out List<KvPair> pairs))
        {
            return ExitCode.Failure;
        }

        Terminal.Print(Format(pairs));
        if (pairs.Count > 0)
        {
            WarnOfDeadlines(client, prefix);
        }

        return ExitCode.Success;
    }

    private void WarnOfDeadlines(ConsulClient client, string prefix)
    {
        try
        {
            var first = new KvPageOptions { Recurse = true, Limit = 1 };
            if (Receive(client, KvHistoryApi.Deadlines(prefix, first, Http.Query)).Entries is [var entry, ..])
            {
                Warn($"Keys such as {GoText.Quote(entry.Key)} expire. The export has no deadlines, so an import makes them permanent.");
            }
        }
        catch (ConsulException failure) when (failure.StatusCode == 404)
        {
            // Older servers and HashiCorp's have no keys that expire. An older agent cannot ask for them.
        }
        catch (ConsulException failure)
        {
            Warn($"The export is complete, but it is not known whether any of its keys expire: {failure.MessageWithBody}");
        }
    }

    private static byte[] Format(List<KvPair> pairs)
    {
        var text = new ArrayBufferWriter<byte>();
        var json = new GoJsonWriter(text, pretty: true, indent: "\t");
        json.BeginArray();
        foreach (KvPair pair in pairs)
        {
            json.BeginObject();
            json.Name("key"u8);
            json.String(pair.Key);
            json.Name("flags"u8);
            json.Number(pair.Flags);
            json.Name("value"u8);
            json.Base64(pair.Value ?? []);
            json.EndObject();
        }

        json.EndArray();
        json.EndDocument();
        return text.WrittenSpan.ToArray();
    }
}
