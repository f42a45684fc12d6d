using K8sConsul.Mesh;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>Bounds what routes add to the model of one Gateway. Older routes get the room first.</summary>
internal sealed class ModelBudget
{
    /// <summary>Certificates hardly compress, and the ConfigMap of the model holds 1 MiB.</summary>
    public const int AuthorityBytesMax = 512 * 1024;

    private readonly HashSet<string> _authorities = new(StringComparer.Ordinal);
    private GatewaySize _size = GatewaySize.Zero;
    private long _authorityBytes;

    /// <summary>What is left of the room for the errors of refused routes. Even a full Gateway has it.</summary>
    private GatewaySize _spare = new(Matches: 5000, RegexCount: 256, Bytes: 4 * 1024 * 1024);

    /// <param name="shares">One route on each of its listeners, with its number of host names there.</param>
    /// <returns>Why there is no room. Nothing is reserved then.</returns>
    public Objection? Reserve(IReadOnlyList<(ResolvedRoute Route, int Copies)> shares)
    {
        GatewaySize size = shares.Aggregate(_size, (sum, one) => sum.Plus(one.Route.Size, one.Copies));
        if (size.Excess(tolerated: GatewaySize.Zero) is { } excess)
        {
            return Full(excess);
        }

        GatewayAuthority[] added =
        [
            .. shares.SelectMany(one => one.Route.Backends)
                .Select(backend => backend.Authority)
                .OfType<GatewayAuthority>()
                .ExceptBy(_authorities, authority => authority.Name, StringComparer.Ordinal),
        ];
        long authorityBytes = _authorityBytes + added.Sum(authority => (long)authority.Certificates.Length);
        if (authorityBytes > AuthorityBytesMax)
        {
            return Full($"{authorityBytes} bytes of CA certificates for backends, and the limit is {AuthorityBytesMax}");
        }

        _size = size;
        _authorityBytes = authorityBytes;
        _authorities.UnionWith(added.Select(authority => authority.Name));
        return null;
    }

    /// <param name="errors">What stands in for a route that <see cref="Reserve"/> has refused.</param>
    public bool TryReserveSpare(ResolvedRoute errors, int copies)
    {
        if (_spare.Plus(errors.Size, -copies) is not { Matches: >= 0, RegexCount: >= 0, Bytes: >= 0 } left)
        {
            return false;
        }

        _spare = left;
        return true;
    }

    private static Objection Full(string excess) => new("UnsupportedValue", "with this route, the Gateway would have " + excess);
}
