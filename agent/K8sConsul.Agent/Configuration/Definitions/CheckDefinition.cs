using K8sConsul.State.Records;

namespace K8sConsul.Agent.Configuration.Definitions;

/// <summary>A check as a file or the API defines it: the catalog's record with the way to run it, and the token to register it with.</summary>
/// <param name="Record">
/// Its node is set at registration. Without an id a check of the node has that of its name, and one of a service
/// <c>service:&lt;id&gt;[:n]</c>. The status is the one to begin with; empty is critical.
/// </param>
public sealed record CheckDefinition(CheckRecord Record)
{
    /// <summary>A definition that says nothing.</summary>
    public static readonly CheckDefinition Empty = new(new CheckRecord { Node = "", CheckId = "", Status = "" });

    public string Token { get; init; } = "";

    public string Id => Record.CheckId;

    public string Name => Record.Name;

    /// <summary>How it is run.</summary>
    public CheckDefinitionRecord Run => Record.Definition ?? CheckDefinitionRecord.Empty;

    public bool IsEmpty => Token.Length == 0 && Record.IsSame(Empty.Record);
}
