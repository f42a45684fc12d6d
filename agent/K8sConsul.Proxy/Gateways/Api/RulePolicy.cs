using System.Net;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Overload;

namespace K8sConsul.Proxy.Gateways.Api;

/// <summary>What a rule does with a request before it chooses a target. Immutable.</summary>
internal sealed record RulePolicy
{
    /// <summary>Null allows all.</summary>
    public AddressRanges? AllowedAddresses { get; init; }

    public CorsPolicy? Cors { get; init; }

    public RateLimit? ClientRate { get; init; }

    public RateLimit? Rate { get; init; }

    public long? BodyBytesMax { get; init; }

    public JwtFilter? Jwt { get; init; }

    /// <summary>Those that <see cref="Jwt"/> names, each once.</summary>
    public IReadOnlyList<string> JwtProviders { get; init; } = [];

    public AuthService? ExternalAuth { get; init; }

    public ApiMirror[] Mirrors { get; init; } = [];

    /// <summary>The rule responds with an error, and the setting that could not be used may have been a restriction.</summary>
    public bool IsInvalid { get; init; }

    /// <summary>The guards that come from the listener's default; null if none do.</summary>
    public ListenerPolicy? Inherited { get; init; }

    public bool HasLimits => this is not { ClientRate: null, Rate: null, BodyBytesMax: null };

    /// <summary>Whether the rule can refuse a request.</summary>
    public bool Restricts => IsInvalid || HasLimits || this is not { AllowedAddresses: null, Jwt: null, ExternalAuth: null };

    /// <summary>The <see cref="GuardKinds"/> that it has, in the order in which they apply.</summary>
    public IEnumerable<string> Kinds => new[]
    {
        AllowedAddresses is null ? null : GuardKinds.Addresses,
        HasLimits ? GuardKinds.Limits : null,
        Jwt is null ? null : GuardKinds.Jwt,
        ExternalAuth is null ? null : GuardKinds.ExternalAuth,
    }.OfType<string>();

    /// <summary>With the guards of a listener's policy.</summary>
    /// <param name="taken">The parts of that policy which apply.</param>
    /// <param name="compiled">The whole of it.</param>
    public RulePolicy With(ListenerPolicy taken, RulePolicy compiled) => this with
    {
        Inherited = taken,
        AllowedAddresses = taken.AllowedAddresses is null ? AllowedAddresses : compiled.AllowedAddresses,
        Jwt = taken.Jwt ?? Jwt,
        JwtProviders = taken.Jwt is null ? JwtProviders : compiled.JwtProviders,
        ExternalAuth = taken.ExternalAuth is null ? ExternalAuth : compiled.ExternalAuth,
    };

    /// <param name="client">Null if it is unknown.</param>
    public bool Admits(IPAddress? client) => AllowedAddresses?.Contains(client) ?? true;
}
