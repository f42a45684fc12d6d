using System.Diagnostics.CodeAnalysis;
using K8sConsul.Agent.Configuration.Schema;
using K8sConsul.Go;
using K8sConsul.Hcl;
using K8sConsul.Posix;

namespace K8sConsul.Agent.Configuration;

/// <summary>Reads the section <c>audit</c>.</summary>
/// <remarks>Releases before 2.3 ignored it. So a mistake in it turns a sink off and is reported, but never stops the agent.</remarks>
internal static class AuditSettings
{
    /// <summary>Each sink has a thread and a queue.</summary>
    private const int SinksMax = 4;

    /// <summary>Every request is compared with all of them.</summary>
    private const int ExclusionsMax = 128;

    /// <summary>For a sink that has neither limit. Consul Enterprise refuses such a sink.</summary>
    private static readonly TimeSpan _defaultRotateDuration = TimeSpan.FromHours(24);

    private static readonly (string Key, string Value)[] _onlyValues =
        [("type", "file"), ("format", "json"), ("delivery_guarantee", "best-effort")];

    public static AuditConfig Read(Settings section, bool hasAcls, ConfigWarnings warnings)
    {
        IReadOnlyDictionary<string, object> blocks = section.Map("sink");
        if (section.Flag("enabled") != true)
        {
            if (blocks.Count > 0 && !section.Has("enabled"))
            {
                warnings.AddLoss("audit.sink has no effect without audit.enabled");
            }

            return new AuditConfig([], []);
        }

        List<AuditSinkConfig> sinks = [];
        List<string> unusable = [];
        if (!hasAcls || blocks.Count == 0)
        {
            unusable.Add($"the audit log is off, because it needs {(hasAcls ? "an audit.sink" : "acl.enabled")}");
        }
        else
        {
            foreach ((string name, object block) in blocks)
            {
                AddSink(name, (ConfigObject)block);
            }
        }

        unusable.ForEach(warnings.AddLoss);
        return new AuditConfig(sinks, unusable);

        void AddSink(string name, ConfigObject block)
        {
            string label = $"audit.sink {GoText.Quote(name)}";
            Settings settings =
                SettingsDecoder.Decode(block, AgentSchema.AuditSink, out IReadOnlyList<UnknownKey> unknown, out string error);
            foreach (UnknownKey key in unknown)
            {
                warnings.AddLoss($"{label}: the unknown key {key.Path}{key.Place} is ignored");
            }

            if (error.Length == 0 && TryReadSink(name, settings, sinks, out AuditSinkConfig? sink, out error))
            {
                sinks.Add(sink);
            }
            else
            {
                unusable.Add($"{label} is off: {string.Join(' ', error.Split('\n', StringSplitOptions.RemoveEmptyEntries))}");
            }
        }
    }

    private static bool TryReadSink(
        string name, Settings settings, List<AuditSinkConfig> earlier, [NotNullWhen(true)] out AuditSinkConfig? sink, out string error)
    {
        sink = null;
        string path = settings.Text("path") ?? string.Empty;
        if ((FindUnsupportedValue(settings) ?? FindPathMistake(path, earlier)) is { } mistake)
        {
            error = mistake;
            return false;
        }

        if (!TryReadMode(settings.Text("mode"), out UnixFileMode mode))
        {
            error = "mode must be an octal number in quotes that lets the owner read and write, such as \"0640\"";
            return false;
        }

        long bytes = settings.Integer("rotate_bytes") ?? 0;
        if (!GoDuration.TryParse(settings.Text("rotate_duration") ?? "0s", out TimeSpan duration, out _) || duration.Ticks < 0 || bytes < 0)
        {
            error = "rotate_duration must be a duration such as \"24h\", and neither it nor rotate_bytes may be negative";
            return false;
        }

        if (!TryReadExclusions(settings.Texts("exclude"), out List<(string Method, string PathPrefix)> exclusions, out error))
        {
            return false;
        }

        sink = new AuditSinkConfig(name, path)
        {
            Mode = mode,
            RotateBytes = bytes,
            RotateDuration = bytes == 0 && duration == TimeSpan.Zero ? _defaultRotateDuration : duration,
            RotateMaxFiles = settings.Integer("rotate_max_files") ?? 0,
            Exclusions = exclusions,
        };
        return true;
    }

    private static string? FindUnsupportedValue(Settings settings)
    {
        foreach ((string key, string only) in _onlyValues)
        {
            if (settings.Text(key) is { } value && !string.Equals(value, only, StringComparison.Ordinal))
            {
                return $"{key} must be {GoText.Quote(only)}";
            }
        }

        return null;
    }

    private static string? FindPathMistake(string path, List<AuditSinkConfig> earlier)
    {
        if (Path.GetFileName(path).Length == 0 || path.Contains('\0', StringComparison.Ordinal))
        {
            return "path must name a file";
        }

        string full = Path.GetFullPath(path);
        if (earlier.Find(other => string.Equals(Path.GetFullPath(other.Path), full, StringComparison.Ordinal)) is { } twin)
        {
            return $"the sink {GoText.Quote(twin.Name)} has the same path";
        }

        return earlier.Count < SinksMax ? null : $"an agent has at most {SinksMax} sinks";
    }

    private static bool TryReadMode(string? text, out UnixFileMode mode)
    {
        mode = FileModes.OwnerOnly;
        if (text is null)
        {
            return true;
        }

        if (text is not ([_, _, _] or ['0', _, _, _]) || text.AsSpan().ContainsAnyExceptInRange('0', '7'))
        {
            return false;
        }

        mode = (UnixFileMode)Convert.ToInt32(text, fromBase: 8);
        return mode.HasFlag(FileModes.OwnerOnly);
    }

    private static bool TryReadExclusions(
        IReadOnlyList<string> texts, out List<(string Method, string PathPrefix)> exclusions, out string error)
    {
        exclusions = [];
        if (texts.Count > ExclusionsMax)
        {
            error = $"exclude has more than {ExclusionsMax} items";
            return false;
        }

        foreach (string text in texts)
        {
            if (text.StartsWith('/'))
            {
                exclusions.Add((string.Empty, text));
            }
            else if (text.Split(' ', 2) is [("GET" or "HEAD" or "PUT" or "POST" or "DELETE" or "OPTIONS") and var method, ['/', ..] prefix])
            {
                exclusions.Add((method, prefix));
            }
            else
            {
                error = $"exclude has {GoText.Quote(text)}, but takes items such as \"GET /v1/health/\" or \"/v1/status/\"";
                return false;
            }
        }

        error = string.Empty;
        return true;
    }
}
