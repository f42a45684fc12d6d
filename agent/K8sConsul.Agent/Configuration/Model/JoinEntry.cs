using K8sConsul.Go;

namespace K8sConsul.Agent.Configuration;

/// <summary>The forms of an entry of <c>retry_join</c>: an address, a command, or <see cref="ProviderArguments"/>.</summary>
internal static class JoinEntry
{
    public const string Hidden = "hidden";

    private const string CommandPrefix = "exec=";

    /// <summary>The value of any other key is hidden, so that a misspelt key does not reveal its secret.</summary>
    private static readonly string[] _publicKeys =
    [
        "provider", "region", "tag_key", "tag_value", "addr_type", "service", "endpoint",
        "namespace", "label_selector", "field_selector", "kubeconfig", "host_network",
    ];

    /// <summary>Whether it is a host with an optional port, or a template that gives some.</summary>
    public static bool IsAddress(string entry)
    {
        int equals = entry.IndexOf('=', StringComparison.Ordinal);
        return equals < 0 || entry.AsSpan(0, equals).Contains("{{", StringComparison.Ordinal);
    }

    /// <summary>As in Nomad, blanks separate the arguments of a command, and nothing quotes them.</summary>
    /// <returns>The program and its arguments. Null if the entry is no command.</returns>
    public static string[]? CommandOf(string entry)
    {
        string text = entry.TrimStart();
        return text.StartsWith(CommandPrefix, StringComparison.Ordinal)
            ? text[CommandPrefix.Length..].Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)
            : null;
    }

    /// <summary>The mistakes that refuse a configuration. Others are reported by each attempt to join, as Consul does.</summary>
    public static string? FindError(string entry)
    {
        if (CommandOf(entry) is { } command)
        {
            return FindCommandError(command);
        }

        return ProviderOf(entry, out Dictionary<string, string> arguments) == AwsArguments.Provider
            ? AwsArguments.FindError(arguments)
            : null;
    }

    /// <returns>Null unless the entry is well formed and names a provider.</returns>
    public static string? ProviderOf(string entry, out Dictionary<string, string> arguments)
    {
        bool isWellFormed = ProviderArguments.Parse(entry, out arguments) is null;
        return isWellFormed && !IsAddress(entry) && CommandOf(entry) is null ? arguments.GetValueOrDefault("provider") : null;
    }

    /// <summary>The entry for logs and <c>/v1/agent/self</c>: without credentials, and without a command's arguments.</summary>
    public static string Redacted(string entry)
    {
        if (IsAddress(entry))
        {
            return entry;
        }

        if (CommandOf(entry) is { } command)
        {
            return CommandPrefix + string.Join(' ', command.Length > 1 ? [command[0], Hidden] : command);
        }

        bool isWellFormed = ProviderArguments.Parse(entry, out Dictionary<string, string> arguments) is null;
        IEnumerable<string> words = arguments.Select(static argument => Redacted(argument.Key, argument.Value));
        return string.Join(' ', isWellFormed ? words : words.Append(Hidden));
    }

    /// <summary>The program's name is public, so a shell's <c>TOKEN=secret program</c> must not pass for one.</summary>
    private static string? FindCommandError(string[] command)
    {
        if (command.Length == 0)
        {
            return "exec= needs a program";
        }

        return command[0].Split('/')[0].Contains('=', StringComparison.Ordinal)
            ? "exec= must begin with a program; to set a variable, use exec=env NAME=value PROGRAM"
            : null;
    }

    private static string Redacted(string key, string value)
    {
        // A URL may have a password.
        if (!_publicKeys.Contains(key, StringComparer.Ordinal) || (key == "endpoint" && value.Contains('@', StringComparison.Ordinal)))
        {
            return $"{ProviderArguments.Shown(key)}={Hidden}";
        }

        return $"{key}={(value.Length == 0 || value.AsSpan().ContainsAny(" =\"\\") ? GoText.Quote(value) : value)}";
    }
}
