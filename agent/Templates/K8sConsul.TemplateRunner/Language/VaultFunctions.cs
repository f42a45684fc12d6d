using K8sConsul.Template;
using K8sConsul.TemplateRunner.Data;
using K8sConsul.TemplateRunner.Dependencies;

namespace K8sConsul.TemplateRunner.Language;

/// <summary>The functions <c>secret</c>, <c>secrets</c> and <c>pkiCert</c>. Without a path, their result is empty.</summary>
/// <param name="hasVault">Whether Vault is configured. If not, the functions fail.</param>
internal sealed class VaultFunctions(bool hasVault)
{
    private static readonly VaultCertificateData _placeholder = new("certificate", "key", ["ca"]);

    public static TemplateFunctions Create(bool hasVault)
    {
        var functions = new VaultFunctions(hasVault);
        return new TemplateFunctions()
            .AddVariadicWithCall<string, object?>("secret", functions.Secret)
            .AddWithCall<string, List<string>>("secrets", functions.Secrets)
            .AddVariadicWithCall<string, object?>("pkiCert", functions.Certificate);
    }

    private ITemplateObject? Secret(TemplateCall call, IReadOnlyList<string> arguments)
    {
        DependencyKind kind = arguments.Count > 1 ? DependencyKind.VaultWrite : DependencyKind.VaultRead;
        return Ask<VaultSecretData>(call, kind, arguments) is { } secret ? VaultShapes.View(secret) : null;
    }

    private List<string> Secrets(TemplateCall call, string path) =>
        [.. Ask<VaultListData>(call, DependencyKind.VaultList, [path])?.Names ?? []];

    private ITemplateObject? Certificate(TemplateCall call, IReadOnlyList<string> arguments)
    {
        if (Ask<VaultCertificateData>(call, DependencyKind.VaultCertificate, arguments) is { } issued)
        {
            return VaultShapes.View(issued);
        }

        return call.State is RenderPass { IsTrial: true } ? VaultShapes.View(_placeholder) : null;
    }

    private T? Ask<T>(TemplateCall call, DependencyKind kind, IReadOnlyList<string> arguments)
        where T : VaultData
    {
        if (!hasVault)
        {
            throw new TemplateFunctionException("Vault is not configured: set -vault-addr, vault.address or VAULT_ADDR");
        }

        string path = arguments.Count > 0 ? arguments[0].Trim().Trim('/') : string.Empty;
        if (path.Length == 0)
        {
            return null;
        }

        // The message leaves the argument out, because it may be a secret.
        Dependency dependency = VaultDependencies.TryCreate(kind, path, arguments.Skip(1))
            ?? throw new TemplateFunctionException("each argument after the path must be key=value");
        var pass = (RenderPass)call.State!;
        dependency = pass.Protect(dependency, arguments[0]);
        return kind is DependencyKind.VaultWrite or DependencyKind.VaultCertificate
            ? pass.AskForWrite<T>(dependency)
            : pass.Ask<T>(dependency);
    }
}
