namespace K8sConsul.Mesh;

/// <summary>Settings of the whole mesh that no service can override.</summary>
[MeshRecord]
[Since(FormatVersion.ServiceMesh)]
public sealed partial record MeshEntry : ConfigEntry
{
    public const string EntryName = "mesh";

    public override string Kind => ConfigEntryKinds.Mesh;

    [MeshField(Always = true)]
    public MeshTransparentProxyConfig TransparentProxy { get; init; } = new();

    [MeshField("AllowEnablingPermissiveMutualTLS")]
    public bool AllowEnablingPermissiveMutualTls { get; init; }

    public bool ValidateClusters { get; init; }

    [MeshField("TLS")]
    public MeshTlsConfig? Tls { get; init; }

    [MeshField("HTTP")]
    public MeshHttpConfig? Http { get; init; }

    public MeshPeeringConfig? Peering { get; init; }
}

[MeshRecord]
public sealed partial record MeshTransparentProxyConfig
{
    [MeshField(Always = true)]
    public bool MeshDestinationsOnly { get; init; }
}

[MeshRecord]
public sealed partial record MeshTlsConfig
{
    public DirectionalTlsConfig? Incoming { get; init; }

    public DirectionalTlsConfig? Outgoing { get; init; }
}

[MeshRecord]
public sealed partial record DirectionalTlsConfig
{
    [MeshField("TLSMinVersion")]
    [Values(typeof(TlsVersions))]
    public string TlsMinVersion { get; init; } = string.Empty;

    [MeshField("TLSMaxVersion")]
    [Values(typeof(TlsVersions))]
    public string TlsMaxVersion { get; init; } = string.Empty;

    [Values(typeof(TlsCipherSuites))]
    public IReadOnlyList<string> CipherSuites { get; init; } = [];
}

[MeshRecord]
public sealed partial record MeshHttpConfig
{
    [MeshField(Always = true)]
    public bool SanitizeXForwardedClientCert { get; init; }

    public DirectionalHttpConfig? Incoming { get; init; }
}

[MeshRecord]
public sealed partial record DirectionalHttpConfig
{
    public RequestNormalization? RequestNormalization { get; init; }
}

/// <summary>Options of <see cref="RequestTarget.Normalize"/>.</summary>
[MeshRecord]
public sealed partial record RequestNormalization
{
    public bool InsecureDisablePathNormalization { get; init; }

    public bool MergeSlashes { get; init; }

    [Values(typeof(EscapedSlashActions))]
    public string PathWithEscapedSlashesAction { get; init; } = string.Empty;

    [Values(typeof(UnderscoreHeaderActions))]
    public string HeadersWithUnderscoresAction { get; init; } = string.Empty;
}

[MeshRecord]
public sealed partial record MeshPeeringConfig
{
    public bool PeerThroughMeshGateways { get; init; }
}
