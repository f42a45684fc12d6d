namespace K8sConsul.Mesh.ApiEntries;

/// <summary>The fields of an <c>api-gateway</c> entry.</summary>
[MeshRecord]
public sealed partial record ApiGatewaySpec
{
    [MeshField(Always = true)]
    public IReadOnlyList<ApiListener> Listeners { get; init; } = [];

    [Since(FormatVersion.Release22, IsInformational = true)]
    public GatewayForwarding? Forwarding { get; init; }

    /// <inheritdoc cref="ListenerPolicy.WithoutEmptyJwt"/>
    internal ApiGatewaySpec WithoutEmptyJwt() => this with
    {
        Listeners =
        [
            .. Listeners.Select(static it => it with { Default = it.Default.WithoutEmptyJwt(), Override = it.Override.WithoutEmptyJwt() }),
        ],
    };
}

[MeshRecord]
public sealed partial record ApiListener
{
    [MeshField(Always = true)]
    public string Name { get; init; } = string.Empty;

    [MeshField(Always = true)]
    public string Hostname { get; init; } = string.Empty;

    [MeshField(Always = true)]
    public int Port { get; init; }

    [MeshField(Always = true)]
    public string Protocol { get; init; } = string.Empty;

    [MeshField("TLS", Always = true)]
    public ApiListenerTls Tls { get; init; } = new();

    /// <inheritdoc cref="GatewayListener.Default"/>
    [Since(FormatVersion.Release24)]
    public ListenerPolicy Default { get; init; } = new();

    /// <inheritdoc cref="GatewayListener.Override"/>
    [Since(FormatVersion.Release24)]
    public ListenerPolicy Override { get; init; } = new();

    public string ProtocolOrDefault() => Protocol.Or(GatewayListener.Tcp).ToLowerInvariant();

    /// <summary>The services that its policies ask about requests.</summary>
    public IEnumerable<string> AuthServices() =>
        new[] { Default.ExternalAuth, Override.ExternalAuth }.Select(static it => it?.Service ?? "").Where(static name => name.Length > 0);

    /// <summary>Consul also writes <c>*</c> for every host.</summary>
    public string HostnameOrEmpty() => Hostname == MeshNames.Wildcard ? string.Empty : Hostname.ToLowerInvariant();
}

[MeshRecord]
public sealed partial record ApiListenerTls
{
    /// <summary>Without any, the listener takes plain text.</summary>
    [MeshField(Always = true)]
    public IReadOnlyList<EntryReference> Certificates { get; init; } = [];

    [MeshField(Alias = "TLSMaxVersion")]
    public string MaxVersion { get; init; } = string.Empty;

    [MeshField(Alias = "TLSMinVersion")]
    public string MinVersion { get; init; } = string.Empty;

    public IReadOnlyList<string> CipherSuites { get; init; } = [];

    /// <summary>A PEM file on the gateway's machine. If it is set, each client needs a certificate from one of its CAs.</summary>
    [MeshField("ClientCAFile")]
    [Since(FormatVersion.Release22)]
    public string ClientCaFile { get; init; } = string.Empty;
}

[MeshRecord]
public sealed partial record EntryReference
{
    [MeshField(Always = true)]
    public string Kind { get; init; } = string.Empty;

    [MeshField(Always = true)]
    public string Name { get; init; } = string.Empty;

    /// <summary>Of a gateway: the name of one listener, or empty for all.</summary>
    [MeshField(Always = true)]
    public string SectionName { get; init; } = string.Empty;
}

/// <summary>The fields of a <c>file-system-certificate</c> entry. Both are paths on the gateway's machine.</summary>
[MeshRecord]
public sealed partial record FileCertificateSpec
{
    [MeshField(Always = true)]
    public string Certificate { get; init; } = string.Empty;

    [MeshField(Always = true)]
    public string PrivateKey { get; init; } = string.Empty;
}
