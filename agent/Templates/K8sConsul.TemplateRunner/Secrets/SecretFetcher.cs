using System.Text.Json.Nodes;
using K8sConsul.Outside;
using K8sConsul.TemplateRunner.Data;
using K8sConsul.TemplateRunner.Dependencies;
using K8sConsul.TemplateRunner.Watching;
using K8sConsul.Vault;

namespace K8sConsul.TemplateRunner.Secrets;

/// <summary>The function <c>secret</c>: a read, or a write with a response.</summary>
internal sealed class SecretFetcher(VaultSource source, Dependency dependency) : VaultFetcher(source, dependency)
{
    private string _leaseId = string.Empty;

    /// <summary>The token that the response has created; empty for other secrets.</summary>
    private string _createdToken = string.Empty;

    protected override bool EndsWithToken => _leaseId.Length > 0 || _createdToken.Length > 0;

    protected override async Task<(VaultData Data, SecretStep Next)> GetAsync(CancellationToken cancellationToken)
    {
        VaultResponse response = Dependency.Kind == DependencyKind.VaultRead
            ? await ReadAsync(cancellationToken).ConfigureAwait(false)
            : await WriteAsync(cancellationToken).ConfigureAwait(false);
        LogWarnings(response);
        SecretStep next = Source.NewSchedule().AfterRead(response.Json, Source.Time.GetUtcNow())
            ?? throw new DependencyFailedException("Vault is rotating the secret");
        _leaseId = response.LeaseId;
        _createdToken = response.Auth.Text("client_token");
        return (new VaultSecretData(response.Json), next);
    }

    protected override Task<VaultResponse> RenewAsync(CancellationToken cancellationToken) => _createdToken.Length > 0
        ? Source.Session.RenewTokenAsync(_createdToken, cancellationToken)
        : Source.Session.Client.RenewLeaseAsync(_leaseId, cancellationToken);

    private async Task<VaultResponse> ReadAsync(CancellationToken cancellationToken)
    {
        string[] parts = Dependency.Name.Split('?', 2);
        string path = OutsideUrl.CleanPath(Uri.UnescapeDataString(parts[0]));
        KvMount? mount = await FindKvMountAsync(path, cancellationToken).ConfigureAwait(false);
        var read = new VaultRequest(HttpMethod.Get, mount?.PathOfSecret(path) ?? path) { Query = parts.Length > 1 ? parts[1] : "" };
        return await Source.Session.Client.FindAsync(read, cancellationToken).ConfigureAwait(false)
            ?? throw new DependencyFailedException($"no secret exists at {read.Path}") { StatusCode = 404 };
    }

    private async Task<VaultResponse> WriteAsync(CancellationToken cancellationToken)
    {
        string path = OutsideUrl.CleanPath(Dependency.Name);
        KvMount? mount = await FindKvMountAsync(path, cancellationToken).ConfigureAwait(false);
        JsonObject body = mount is null ? Parameters() : new JsonObject { ["data"] = Parameters() };
        return await Source.Session.Client.WriteAsync(mount?.PathOfSecret(path) ?? path, body, cancellationToken).ConfigureAwait(false);
    }
}
