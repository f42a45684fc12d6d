namespace K8sConsul.Mesh;

/// <summary>A claim that a token must have.</summary>
[MeshRecord]
public sealed partial record JwtClaim
{
    /// <summary>The names of the nested objects that lead to the claim, and then its own.</summary>
    public IReadOnlyList<string> Path { get; init; } = [];

    /// <summary>
    /// The claim, or one item of a list, must be this string, or a number or boolean with this JSON text. For the claims scope and scp,
    /// one of the words suffices.
    /// </summary>
    public string Value { get; init; } = string.Empty;
}
