// The enumerated values of CA records. Add a value with ValueSet.With, which takes its format version.
using K8sConsul.Mesh;

namespace K8sConsul.State.Records;

public static class CaProviders
{
    public static ValueSet All { get; } = new ValueSet("consul").With(FormatVersion.Release21, "vault");
}

public static class CaKeyTypes
{
    public static ValueSet All { get; } = new("ec", "rsa");
}

/// <summary><c>RotationPeriod</c> never had an effect in Consul, but is part of its default configuration up to 1.10.</summary>
public static class CaConfigKeys
{
    /// <summary>The settings that only the provider <c>vault</c> has.</summary>
    public static IReadOnlyList<string> OfVault { get; } =
    [
        "Address", "Token", "AuthMethod", "Namespace", "RootPKIPath", "RootPKINamespace", "IntermediatePKIPath", "IntermediatePKINamespace",
        "CAFile", "CAPath", "CertFile", "KeyFile", "TLSServerName", "TLSSkipVerify",
    ];

    public static ValueSet All { get; } = new ValueSet(
        "LeafCertTTL", "IntermediateCertTTL", "RootCertTTL", "PrivateKey", "RootCert", "PrivateKeyType", "PrivateKeyBits",
        "CSRMaxPerSecond", "CSRMaxConcurrent", "DisableCrossSigning", "RotationPeriod").With(FormatVersion.Release21, [.. OfVault]);
}
