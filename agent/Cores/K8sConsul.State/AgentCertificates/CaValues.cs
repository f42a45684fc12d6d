// The enumerated values of CA records. Add a value with ValueSet.With, which takes its format version.
using K8sConsul.Mesh;

namespace K8sConsul.State.Records;

public static class CaProviders
{
    public static ValueSet All { get; } = new("consul");
}

public static class CaKeyTypes
{
    public static ValueSet All { get; } = new("ec", "rsa");
}

/// <summary><c>RotationPeriod</c> never had an effect in Consul, but is part of its default configuration up to 1.10.</summary>
public static class CaConfigKeys
{
    public static ValueSet All { get; } = new(
        "LeafCertTTL", "IntermediateCertTTL", "RootCertTTL", "PrivateKey", "RootCert", "PrivateKeyType", "PrivateKeyBits",
        "CSRMaxPerSecond", "CSRMaxConcurrent", "DisableCrossSigning", "RotationPeriod");
}
