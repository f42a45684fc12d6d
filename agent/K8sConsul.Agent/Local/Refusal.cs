namespace K8sConsul.Agent.Local;

/// <summary>A request that cannot be met, with Consul's text.</summary>
public sealed record Refusal(RefusalKind Kind, string Text)
{
    /// <summary>If a service is refused because one of its checks cannot run: the reason alone. Otherwise null.</summary>
    public string? CheckError { get; init; }

    public static Refusal BadRequest(string text) => new(RefusalKind.BadRequest, text);

    public static Refusal Internal(string text) => new(RefusalKind.Internal, text);
}

/// <summary>Which HTTP status a refusal gets: Consul answers much of this with 500, and clients know it so.</summary>
public enum RefusalKind
{
    BadRequest,
    NotFound,
    Internal,
}
