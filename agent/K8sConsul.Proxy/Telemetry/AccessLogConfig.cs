using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.RegularExpressions;
using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Telemetry;

/// <summary>Where access logs go, and their format, which has <see cref="Variables"/>.</summary>
internal sealed class AccessLogConfig
{
    // Without the query, which may hold secrets.
    private const string DefaultFormat = """
        {"start_time":"%START_TIME%","direction":"%DIRECTION%","source":"%SOURCE%","upstream_cluster":"%UPSTREAM_CLUSTER%",
        "method":"%REQ(:METHOD)%","path":"%PATH(NQ)%","protocol":"%PROTOCOL%","authority":"%REQ(:AUTHORITY)%",
        "response_code":"%RESPONSE_CODE%","response_flags":"%RESPONSE_FLAGS%","response_code_details":"%RESPONSE_CODE_DETAILS%",
        "bytes_received":"%BYTES_RECEIVED%","bytes_sent":"%BYTES_SENT%","duration":"%DURATION%","upstream_host":"%UPSTREAM_HOST%",
        "downstream_remote_address":"%DOWNSTREAM_REMOTE_ADDRESS%","user_agent":"%REQ(USER-AGENT)%","request_id":"%REQ(X-REQUEST-ID)%",
        "listener":"%LISTENER_NAME%","route_name":"%ROUTE_NAME%","rule":"%RULE_INDEX%","attempts":"%UPSTREAM_REQUEST_ATTEMPT_COUNT%",
        "cause":"%CAUSE%"}
        """;

    private readonly List<Func<AccessRecord, string>> _parts = [];

    public AccessLogConfig(AccessLogsConfig settings, ICollection<string> warnings)
    {
        Settings = settings;
        bool isJson = settings.TextFormat.Length == 0;
        string format = isJson
            ? (settings.JsonFormat.Length > 0 ? settings.JsonFormat : DefaultFormat).ReplaceLineEndings(string.Empty)
            : settings.TextFormat.TrimEnd('\n');
        int position = 0;
        foreach (Match match in Variables.Pattern().Matches(format))
        {
            // In JSON an operator that is a whole string keeps its type.
            int end = match.Index + match.Length;
            bool isTyped = isJson && format.AsSpan(position..match.Index) is [.., not '\\', '"'] && format.AsSpan(end) is ['"', ..];
            string literal = format[position..(isTyped ? match.Index - 1 : match.Index)];
            position = isTyped ? end + 1 : end;
            Func<AccessRecord, object?>? field = Variables.Find(match);
            if (field is null)
            {
                warnings.Add($"AccessLogs: {match.Value} is not supported and stays empty");
            }

            _parts.Add(record => literal + Render(field?.Invoke(record), isTyped));
        }

        string rest = format[position..] + "\n";
        _parts.Add(_ => rest);
    }

    public AccessLogsConfig Settings { get; }

    public string Format(AccessRecord record) => string.Concat(_parts.Select(part => part(record)));

    /// <summary>Text is escaped in every format, so a request cannot forge a line or a field.</summary>
    private static string Render(object? value, bool isTyped)
    {
        string text = JavaScriptEncoder.UnsafeRelaxedJsonEscaping.Encode(Convert.ToString(value ?? "-", CultureInfo.InvariantCulture)!);
        return !isTyped || value is int or long ? text : value is null ? "null" : $"\"{text}\"";
    }
}
