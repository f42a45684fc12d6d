namespace K8sConsul.Agent.Diagnostics.Observing;

/// <summary>One request of an <see cref="Observer"/> to the API of an agent.</summary>
/// <param name="Path">What follows <c>/v1/</c>.</param>
/// <param name="Permission">What the token needs, for the text of a denial.</param>
/// <param name="Flags">The query parameters without a value.</param>
public sealed record AgentRead(string Path, string Permission, params IReadOnlyList<string> Flags)
{
    /// <summary>Empty for none.</summary>
    public string Filter { get; init; } = string.Empty;

    public IEnumerable<KeyValuePair<string, string>> Parameters
    {
        get
        {
            IEnumerable<KeyValuePair<string, string>> flags = Flags.Select(static flag => KeyValuePair.Create(flag, string.Empty));
            return Filter.Length == 0 ? flags : flags.Append(KeyValuePair.Create("filter", Filter));
        }
    }
}
