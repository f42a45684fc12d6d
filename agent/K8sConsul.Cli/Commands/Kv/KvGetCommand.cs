using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;

namespace K8sConsul.Cli.Commands.Kv;

internal sealed class KvGetCommand : ClientCommand
{
    private const string QueryFailed = "Error querying Consul agent";

    private readonly Flag<bool> _base64;
    private readonly Flag<bool> _detailed;
    private readonly Flag<bool> _keys;
    private readonly Flag<bool> _recurse;
    private readonly Flag<string> _separator;

    public KvGetCommand(Terminal terminal)
        : base(terminal, ClientFlagSets.Server | ClientFlagSets.Namespace)
    {
        _base64 = Flags.Bool("base64", "Encode the value in base64.");
        _detailed = Flags.Bool("detailed", "Also show the key's metadata, such as its ModifyIndex and flags.");
        _keys = Flags.Bool("keys", "List the names of the keys with the given prefix, up to -separator.");
        _recurse = Flags.Bool("recurse", "Show all keys with the given prefix.");
        _separator = Flags.String(
            "separator", "-keys lists each key up to the first separator after the prefix. An empty separator lists full keys.", "/");
        AddFormatFlag();
    }

    protected override string UsageText => """
        Usage: consul kv get [options] [KEY_OR_PREFIX]

          Shows the value of a key. A missing key is an error, and an empty value
          prints an empty line. Without an argument, -keys and -recurse start at the
          root. With -format=json, values are always encoded in base64.

          The value of the key "foo":

              $ consul kv get foo

          Its metadata, such as its ModifyIndex and flags:

              $ consul kv get -detailed foo

          All keys that start with "foo", with their values:

              $ consul kv get -recurse foo

          Only their names:

              $ consul kv get -keys foo

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (HasTooMany(arguments, 1))
        {
            return ExitCode.Failure;
        }

        // A slash at the beginning is a common slip; no key has one.
        string key = arguments.Count == 0 ? string.Empty : arguments[0];
        key = key.StartsWith('/') ? key[1..] : key;
        if (key.Length == 0 && !_keys.Value && !_recurse.Value)
        {
            return Fail("Error! Missing KEY argument");
        }

        using ConsulClient? client = TryConnect();
        if (client is null)
        {
            return ExitCode.Failure;
        }

        if (_keys.Value)
        {
            return ShowKeys(client, key);
        }

        if (_recurse.Value)
        {
            return ShowTree(client, key);
        }

        return _detailed.Value || WantsJson ? ShowDetails(client, key) : ShowValue(client, key);
    }

    private int ShowKeys(ConsulClient client, string prefix)
    {
        if (!TrySend(client, KvApi.Keys(prefix, _separator.Value, Http.Query), QueryFailed, out List<string> keys))
        {
            return ExitCode.Failure;
        }

        if (WantsJson)
        {
            return PrintJson(keys, ConsulJsonContext.Default.ListString);
        }

        foreach (string key in keys)
        {
            Terminal.PrintLine(key);
        }

        return ExitCode.Success;
    }

    private int ShowTree(ConsulClient client, string prefix)
    {
        if (!TrySend(client, KvApi.List(prefix, Http.Query), QueryFailed, out List<KvPair> pairs))
        {
            return ExitCode.Failure;
        }

        if (WantsJson)
        {
            return PrintJson(pairs, ConsulJsonContext.Default.ListKvPair);
        }

        for (int i = 0; i < pairs.Count; i++)
        {
            if (!_detailed.Value)
            {
                byte[] key = System.Text.Encoding.UTF8.GetBytes(PrintableText.Line(pairs[i].Key));
                Terminal.Print([.. key, (byte)':', .. Shown(pairs[i].Value), (byte)'\n']);
                continue;
            }

            Terminal.Print(KvDetails.Format(pairs[i], Shown(pairs[i].Value)));
            if (i < pairs.Count - 1)
            {
                Terminal.Print(string.Empty);
            }
        }

        return ExitCode.Success;
    }

    private int ShowDetails(ConsulClient client, string key)
    {
        if (!TrySend(client, KvApi.Get(key, Http.Query), QueryFailed, out KvPair? pair))
        {
            return ExitCode.Failure;
        }

        if (pair is null)
        {
            return Missing(key);
        }

        if (WantsJson)
        {
            return PrintJson(pair, ConsulJsonContext.Default.KvPair);
        }

        Terminal.Print(KvDetails.Format(pair, Shown(pair.Value)));
        return ExitCode.Success;
    }

    /// <summary>The value alone is asked for raw: no JSON to write, and none to read.</summary>
    private int ShowValue(ConsulClient client, string key)
    {
        if (!TrySend(client, KvApi.GetRaw(key, Http.Query), QueryFailed, out byte[]? value))
        {
            return ExitCode.Failure;
        }

        if (value is null)
        {
            return Missing(key);
        }

        ReadOnlySpan<byte> shown = Shown(value);
        byte[] line = new byte[shown.Length + 1];
        shown.CopyTo(line);
        line[^1] = (byte)'\n';
        Terminal.Print(line);
        return ExitCode.Success;
    }

    private int Missing(string key)
    {
        return Fail($"Error! No key exists at: {key}");
    }

    private byte[] Shown(byte[]? value)
    {
        return _base64.Value ? System.Text.Encoding.ASCII.GetBytes(Convert.ToBase64String(value ?? [])) : value ?? [];
    }
}
