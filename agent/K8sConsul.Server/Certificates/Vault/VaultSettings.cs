using K8sConsul.Contracts.GoJson;
using K8sConsul.Vault;

namespace K8sConsul.Server.Certificates.Vault;

/// <summary>The settings that only the provider <c>vault</c> has.</summary>
internal sealed record VaultSettings
{
    public string Address { get; init; } = string.Empty;

    public string Token { get; init; } = string.Empty;

    public VaultAuthMethod? AuthMethod { get; init; }

    public string Namespace { get; init; } = string.Empty;

    public VaultTlsOptions Tls { get; init; } = new();

    public VaultMount Root { get; init; } = new();

    public VaultMount Intermediate { get; init; } = new();

    /// <summary>Omits the credentials, which must not appear in a log line.</summary>
    public override string ToString() => CaSettings.VaultProvider;

    /// <summary>Whether both settings send their credentials to the same server, verified in the same way.</summary>
    public bool HasSameServer(VaultSettings other) =>
        (Address.TrimEnd('/'), Tls.CaFile, Tls.CaPath, Tls.ServerName, Tls.SkipVerify)
        == (other.Address.TrimEnd('/'), other.Tls.CaFile, other.Tls.CaPath, other.Tls.ServerName, other.Tls.SkipVerify);

    /// <param name="name">The API's name of the setting.</param>
    /// <returns>Null if there is no such setting, or the value has the wrong type.</returns>
    public VaultSettings? With(string name, GoJsonValue value) => (name, value.Kind) switch
    {
        ("Address", GoJsonKind.String) => this with { Address = value.Text },
        ("Token", GoJsonKind.String) => this with { Token = value.Text },
        ("AuthMethod", _) when VaultAuthMethod.TryRead(value) is { } method => this with { AuthMethod = method },
        ("Namespace", GoJsonKind.String) => this with { Namespace = value.Text },
        ("RootPKIPath", GoJsonKind.String) => this with { Root = Root with { Path = value.Text.Trim('/') } },
        ("RootPKINamespace", GoJsonKind.String) => this with { Root = Root with { Namespace = value.Text } },
        ("IntermediatePKIPath", GoJsonKind.String) => this with { Intermediate = Intermediate with { Path = value.Text.Trim('/') } },
        ("IntermediatePKINamespace", GoJsonKind.String) => this with { Intermediate = Intermediate with { Namespace = value.Text } },
        ("CAFile", GoJsonKind.String) => this with { Tls = Tls with { CaFile = value.Text } },
        ("CAPath", GoJsonKind.String) => this with { Tls = Tls with { CaPath = value.Text } },
        ("CertFile", GoJsonKind.String) => this with { Tls = Tls with { CertFile = value.Text } },
        ("KeyFile", GoJsonKind.String) => this with { Tls = Tls with { KeyFile = value.Text } },
        ("TLSServerName", GoJsonKind.String) => this with { Tls = Tls with { ServerName = value.Text } },
        ("TLSSkipVerify", GoJsonKind.Bool) => this with { Tls = Tls with { SkipVerify = value.Bool } },
        _ => null,
    };

    /// <summary>A missing root path is no error here, because a secondary datacenter needs none.</summary>
    public string? FindError() => this switch
    {
        _ when !VaultOptions.IsValidAddress(Address) => "Address must be the URL of Vault, such as https://vault.example.com:8200",
        { Token: "", AuthMethod: null } or { Token: not "", AuthMethod: not null } => "exactly one of Token and AuthMethod must be set",
        { Intermediate.Path: "" } => "IntermediatePKIPath is required",
        _ when !Root.IsValid || !Intermediate.IsValid => "RootPKIPath and IntermediatePKIPath must not have an empty, . or .. segment",
        _ when Root.In(Namespace) == Intermediate.In(Namespace) => "RootPKIPath and IntermediatePKIPath must differ",
        _ => AuthMethod?.FindError(),
    };
}
