using System.Text.Json;

namespace K8sConsul.Chaos.Cluster;

/// <param name="Status">The HTTP status, or 0 if there was no answer.</param>
/// <param name="WasSent">False where the request certainly did not reach the server.</param>
internal sealed record HttpAnswer(int Status, string Body, ulong Index, bool WasSent)
{
    public bool IsOk => Status == 200;

    /// <summary>The request has succeeded, or was a read of keys that do not exist.</summary>
    public bool IsOkOrEmpty => IsOk || (Status == 404 && Body.Length == 0);

    /// <summary>A client agent has answered from a view.</summary>
    public bool IsFromView { get; init; }

    /// <summary>The data has the age 0, as it has in every response of a leader.</summary>
    public bool MayBeFromLeader { get; init; }

    /// <summary>The time on the agent's wall clock.</summary>
    public DateTimeOffset? Date { get; init; }

    public JsonElement Json => JsonElement.Parse(Body);

    public static HttpAnswer None(bool wasSent, string why) => new(0, why, 0, wasSent);
}
