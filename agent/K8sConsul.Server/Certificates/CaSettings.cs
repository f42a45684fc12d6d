using System.Globalization;
using System.Text;
using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Server.Certificates.Vault;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Certificates;

/// <summary>The settings of the CA's provider: <c>connect.ca_config</c>, or <c>Config</c> in the API.</summary>
internal sealed record CaSettings
{
    public const string BuiltInProvider = "consul";
    public const string VaultProvider = "vault";
    public const string RootPathMissing = "RootPKIPath is required in the primary datacenter";

    private static readonly TimeSpan Year = TimeSpan.FromHours(8760);

    public TimeSpan LeafTtl { get; init; } = TimeSpan.FromHours(72);

    public TimeSpan IntermediateTtl { get; init; } = Year;

    public TimeSpan RootTtl { get; init; } = 10 * Year;

    public string PrivateKey { get; init; } = string.Empty;

    public string RootCert { get; init; } = string.Empty;

    public string KeyType { get; init; } = "ec";

    public int KeyBits { get; init; } = 256;

    /// <summary>0 means no limit.</summary>
    public double CsrPerSecondMax { get; init; } = 50;

    /// <summary>0 means no limit.</summary>
    public int CsrConcurrentMax { get; init; }

    public bool DisableCrossSigning { get; init; }

    public VaultSettings Vault { get; init; } = new();

    /// <summary>The API's name of a setting, given in any case or in snake case; null when there is no such setting.</summary>
    public static string? CanonicalName(string key) => CaConfigKeys.All.FindKey(key.Replace("_", string.Empty, StringComparison.Ordinal));

    public static IReadOnlyList<KeyValuePair<string, GoJsonValue>> MembersOf(string json) =>
        json.Length == 0 ? [] : GoJsonParser.Parse(Encoding.UTF8.GetBytes(json)).Members;

    /// <summary>
    /// Reads a stored configuration. It may come from Consul, so unknown settings are ignored and unreadable ones keep their default.
    /// </summary>
    public static CaSettings ReadStored(string json) => ReadStored(MembersOf(json));

    /// <inheritdoc cref="ReadStored(string)"/>
    public static CaSettings ReadStored(IEnumerable<KeyValuePair<string, GoJsonValue>> members) =>
        members.Aggregate(new CaSettings(), static (settings, member) => settings.With(member.Key, member.Value) ?? settings);

    /// <exception cref="ApiRefusedException">The provider or a setting is unknown or invalid.</exception>
    public static CaSettings Parse(string provider, string json)
    {
        RequireSupported(provider);
        var settings = new CaSettings();
        foreach ((string key, GoJsonValue value) in MembersOf(json))
        {
            if (provider != VaultProvider && CanonicalName(key) is { } name && CaConfigKeys.OfVault.Contains(name, StringComparer.Ordinal))
            {
                throw Invalid($"unknown setting {GoText.Quote(key)}: only the provider \"vault\" has it");
            }

            // The value stays out of the message: it may be a key.
            settings = settings.With(key, value)
                ?? throw Invalid($"{(CanonicalName(key) is null ? "unknown setting" : "invalid value for")} {GoText.Quote(key)}");
        }

        string? error = settings.FindError() ?? (provider == VaultProvider ? settings.FindVaultError() : null);
        return error is null ? settings : throw Invalid(error);
    }

    public static void RequireSupported(string provider)
    {
        if (!CaProviders.All.Contains(provider))
        {
            throw ApiRefusedException.Failed("could not initialize provider: " + (provider is "aws-pca"
                ? $"the CA provider {GoText.Quote(provider)} is not supported; use \"consul\" or \"vault\""
                : $"unknown CA provider {GoText.Quote(provider)}"));
        }
    }

    public static ApiRefusedException Invalid(string reason) => ApiRefusedException.Failed("error configuring provider: " + reason);

    /// <summary>Whether changing from these settings to the other ones keeps the root.</summary>
    public bool HasSameRoot(CaSettings other) =>
        PrivateKey.Trim() == other.PrivateKey.Trim()
        && RootCert.Trim() == other.RootCert.Trim()
        && (PrivateKey.Length > 0 || (KeyType, KeyBits) == (other.KeyType, other.KeyBits));

    /// <summary>Omits the private key, which must not appear in a log line.</summary>
    public override string ToString() => BuiltInProvider;

    private CaSettings? With(string key, GoJsonValue value) => CanonicalName(key) switch
    {
        null => null,
        _ when value is { IsNull: true } or { Kind: GoJsonKind.String, Text: "" } => this,
        "LeafCertTTL" when Duration(value) is { } ttl => this with { LeafTtl = ttl },
        "IntermediateCertTTL" when Duration(value) is { } ttl => this with { IntermediateTtl = ttl },
        "RootCertTTL" when Duration(value) is { } ttl => this with { RootTtl = ttl },
        "RotationPeriod" when Duration(value) is not null => this,
        "PrivateKey" when value.Kind == GoJsonKind.String => this with { PrivateKey = value.Text },
        "RootCert" when value.Kind == GoJsonKind.String => this with { RootCert = value.Text },
        "PrivateKeyType" when value.Kind == GoJsonKind.String => this with { KeyType = value.Text },
        "PrivateKeyBits" when Number(value) is { } bits && double.IsInteger(bits) => this with { KeyBits = (int)bits },
        "CSRMaxPerSecond" when Number(value) is { } rate => this with { CsrPerSecondMax = rate },
        "CSRMaxConcurrent" when Number(value) is { } count && double.IsInteger(count) => this with { CsrConcurrentMax = (int)count },
        "DisableCrossSigning" when value.Kind == GoJsonKind.Bool => this with { DisableCrossSigning = value.Bool },
        var name => Vault.With(name, value) is { } vault ? this with { Vault = vault } : null,
    };

    /// <summary>Reads a number. As in Consul, it may also be given as a string.</summary>
    private static double? Number(GoJsonValue value) =>
        double.TryParse(value.Text, NumberStyles.Float, CultureInfo.InvariantCulture, out double number)
        && number is >= 0 and <= long.MaxValue ? number : null;

    private static TimeSpan? Duration(GoJsonValue value) => value.Kind switch
    {
        GoJsonKind.String when GoDuration.TryParse(value.Text, out TimeSpan duration, out _) => duration,
        GoJsonKind.Number when Number(value) is { } nanoseconds => new GoDuration((long)nanoseconds).ToTimeSpan(),
        _ => null,
    };

    private string? FindVaultError() =>
        PrivateKey.Length > 0 ? "the provider \"vault\" takes no PrivateKey; import the key into RootPKIPath instead" : Vault.FindError();

    private string? FindError() => this switch
    {
        { PrivateKey: "", RootCert: not "" } => "must provide a private key when providing a root cert",
        { LeafTtl.TotalHours: < 1 } => "leaf cert TTL must be greater or equal than 1h0m0s",
        _ when LeafTtl > Year => "leaf cert TTL must be less than 8760h0m0s",
        { IntermediateTtl.TotalHours: < 3 } => "Intermediate Cert TTL must be greater or equal than 3h",
        _ when IntermediateTtl < 3 * LeafTtl =>
            $"Intermediate Cert TTL must be greater or equal than 3 * LeafCertTTL (>={GoDuration.Format(3 * LeafTtl)}).",
        _ when RootTtl < IntermediateTtl => "root cert TTL must be greater or equal than the intermediate cert TTL",
        _ when !CaKeyTypes.All.Contains(KeyType) => "private key type must be either 'ec' or 'rsa'",

        // Consul also allows P-224, which TLS 1.3 does not.
        { KeyType: "ec", KeyBits: not (256 or 384 or 521) } => "EC key length must be one of (256, 384, 521) bits",
        { KeyType: "rsa", KeyBits: not (2048 or 4096) } => "RSA key length must be 2048 or 4096 bits",
        _ => null,
    };
}
