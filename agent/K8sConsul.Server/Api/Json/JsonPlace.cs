namespace K8sConsul.Api.Json;

/// <summary>Where a value is in a request body, for Go's decoding errors: they name the enclosing struct, then the path.</summary>
/// <param name="Field">The value's name in errors, e.g. <c>NodeService.Service.Port</c>.</param>
/// <param name="Path">The path of its members, e.g. <c>Service.</c></param>
/// <param name="GoType">Replaces the declared type, where Consul decodes this endpoint into another one.</param>
/// <param name="IsStrict">Unknown members are refused. Off for what another release may have written.</param>
public readonly record struct JsonPlace(string Field, string Path, string? GoType = null, bool IsStrict = true)
{
    public static readonly JsonPlace Root = new(string.Empty, string.Empty);

    public static readonly JsonPlace Lenient = Root with { IsStrict = false };

    private bool InGoDecoder { get; init; }

    internal JsonPlace Enter(string goType, bool hasGoDecoder) =>
        this with { GoType = GoType ?? goType, InGoDecoder = InGoDecoder || hasGoDecoder };

    internal JsonPlace Member(string name, string? goType = null) => InGoDecoder
        ? this with { GoType = goType }
        : new($"{GoType.AsSpan(GoType.AsSpan().IndexOf('.') + 1)}.{Path}{name}", $"{Path}{name}.", goType, IsStrict);

    /// <summary>A member's name in the spelling that decoders compare.</summary>
    internal string Key(string name) => (InGoDecoder ? name.Replace("_", string.Empty, StringComparison.Ordinal) : name).ToLowerInvariant();
}
