using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Nodes;
using K8sConsul.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;
using K8sConsul.Vault;

namespace K8sConsul.Server.Certificates.Vault;

/// <summary>The requests to one mount of Vault's PKI secrets engine.</summary>
/// <remarks>
/// Each failure is a refusal with status 500. A 403 would tell an agent that its own token was denied, and it would drop its leaf.
/// </remarks>
internal sealed class VaultPki(VaultClient client, VaultMount mount)
{
    /// <summary>Bounds the requests of one walk through the issuers or keys of a mount.</summary>
    public const int IssuersMax = 256;

    /// <summary>
    /// Consul's role <c>leaf-cert</c> takes the names from the signing request, and ours must not. With a name of its own, the servers of
    /// both products can use one mount during a migration.
    /// </summary>
    private const string Role = "k8sconsul-leaf";

    /// <summary>Mounts the engine unless it is mounted. Many users mount it themselves, and give no right to do so.</summary>
    /// <returns>The default issuer's certificate, or null if there is none.</returns>
    public async Task<X509Certificate2?> MountAsync(TimeSpan ttlMax, CancellationToken cancellationToken)
    {
        if (await FindAsync("ca/pem", query: "", cancellationToken).ConfigureAwait(false) is { } mounted)
        {
            return mounted.StatusCode == 204 ? null : CertificateIn(mounted.Text);
        }

        var body = new JsonObject
        {
            ["type"] = "pki",
            ["description"] = "The CA of a K8sConsul service mesh",
            ["config"] = new JsonObject { ["max_lease_ttl"] = Seconds(ttlMax) },
        };
        var request = new VaultRequest(HttpMethod.Post, "sys/mounts/" + mount.Path) { Body = body, Namespace = mount.Namespace };
        await RefuseOnFailureAsync(client.SendAsync(request, cancellationToken)).ConfigureAwait(false);
        return null;
    }

    /// <returns>The default issuer's certificate, or null if there is none.</returns>
    public async Task<X509Certificate2?> ReadCaAsync(CancellationToken cancellationToken) =>
        await FindAsync("ca/pem", query: "", cancellationToken).ConfigureAwait(false) is { StatusCode: 200 } ca
            ? CertificateIn(ca.Text)
            : null;

    public Task GenerateRootAsync(CaSettings settings, string clusterId, CancellationToken cancellationToken)
    {
        JsonObject body = CaFields("pri", clusterId, settings.RootTtl);
        body["key_type"] = settings.KeyType;
        body["key_bits"] = settings.KeyBits;
        return PostAsync("root/generate/internal", body, cancellationToken);
    }

    /// <returns>The key's ID, and a PKCS #10 request without extensions, which a primary datacenter of any provider accepts.</returns>
    public async Task<(string KeyId, byte[] SigningRequest)> GenerateKeyAsync(
        CaSettings settings, string name, CancellationToken cancellationToken)
    {
        var body = new JsonObject
        {
            ["common_name"] = "Consul CA",
            ["exclude_cn_from_sans"] = true,
            ["key_name"] = name,
            ["key_type"] = settings.KeyType,
            ["key_bits"] = settings.KeyBits,
        };
        JsonElement data = await PostAsync("intermediate/generate/internal", body, cancellationToken).ConfigureAwait(false);
        string pem = data.Text("csr");
        return data.Text("key_id") is { Length: > 0 } id && new PemText(pem).Sections is [var csr, ..]
            ? (id, csr.Decode())
            : throw ApiRefusedException.Failed("Vault returned no key ID or no signing request; the CA needs Vault 1.11 or later");
    }

    /// <summary>Takes only the key from the request. The result can sign leaves but no further CA.</summary>
    public Task<X509Certificate2> SignIntermediateAsync(
        byte[] signingRequest, string clusterId, TimeSpan ttl, CancellationToken cancellationToken)
    {
        JsonObject body = CaFields("sec", clusterId, ttl);
        body["csr"] = PemOf(signingRequest);
        body["max_path_length"] = 0;
        return SignAsync("root/sign-intermediate", body, cancellationToken);
    }

    /// <summary>Vault keeps all of the template but its issuer, and does not check its signature.</summary>
    /// <param name="root">The issuer that is to sign. After a rotation in Vault, it is no longer the default.</param>
    public async Task<X509Certificate2> SignSelfIssuedAsync(X509Certificate2 root, string template, CancellationToken cancellationToken)
    {
        string issuer = await FindIssuerPathAsync(root, cancellationToken).ConfigureAwait(false)
            ?? throw ApiRefusedException.Failed($"{mount.Path} in Vault no longer has the active root");
        var body = new JsonObject { ["certificate"] = template };
        return await SignAsync(issuer + "/sign-self-issued", body, cancellationToken).ConfigureAwait(false);
    }

    /// <returns>The ID of the new issuer.</returns>
    public async Task<string> ImportAsync(string certificate, string keyId, CancellationToken cancellationToken)
    {
        var body = new JsonObject { ["certificate"] = certificate };
        JsonElement mapping = (await PostAsync("intermediate/set-signed", body, cancellationToken).ConfigureAwait(false)).Member("mapping");
        return NamesIn(mapping).FirstOrDefault(issuer => mapping.Text(issuer) == keyId)
            ?? throw ApiRefusedException.Failed("the signed intermediate is not for the key that Vault generated");
    }

    /// <summary>By default, Vault refuses a leaf that would outlive its issuer. This makes it shorten the leaf.</summary>
    public Task AllowShortLeavesAsync(string issuerId, CancellationToken cancellationToken) =>
        PostAsync("issuer/" + issuerId, new JsonObject { ["leaf_not_after_behavior"] = "truncate" }, cancellationToken);

    /// <summary>The role does not depend on any setting, so writing it for a configuration that is then refused changes nothing.</summary>
    public Task WriteRoleAsync(CancellationToken cancellationToken)
    {
        var body = new JsonObject
        {
            ["allow_any_name"] = true,
            ["enforce_hostnames"] = false,
            ["allowed_uri_sans"] = "spiffe://*",
            ["key_type"] = "any",
            ["no_store"] = true,
            ["require_cn"] = false,
            ["use_csr_common_name"] = false,
            ["use_csr_sans"] = false,
        };
        return PostAsync("roles/" + Role, body, cancellationToken);
    }

    /// <param name="report">Gets null after a success, and each refusal that does not depend on what the caller asked for.</param>
    public async Task<X509Certificate2> SignLeafAsync(
        string issuerId, LeafProfile leaf, string clusterId, Action<VaultException?>? report, CancellationToken cancellationToken)
    {
        var body = new JsonObject
        {
            ["csr"] = PemOf(leaf.SigningRequest),
            ["common_name"] = CaNames.OfLeaf(leaf.Identity, clusterId),
            ["exclude_cn_from_sans"] = true,

            // As a list, because Vault splits a string at commas, and a service's name may contain one.
            ["uri_sans"] = new JsonArray(JsonValue.Create(leaf.Identity.ToString())),
            ["alt_names"] = string.Join(',', leaf.DnsNames),
            ["ip_sans"] = string.Join(',', leaf.Addresses),
            ["ttl"] = Seconds(leaf.Ttl - CaSigner.ClockSkew),
        };
        string path = $"{mount.Path}/issuer/{issuerId}/sign/{Role}";

        // A leaf whose response was lost does no harm: it is for the same key, and Vault does not store it.
        var request = new VaultRequest(HttpMethod.Post, path) { Body = body, Namespace = mount.Namespace, IsRepeatable = true };
        try
        {
            VaultResponse response = await client.SendAsync(request, cancellationToken).ConfigureAwait(false);
            report?.Invoke(null);
            return CertificateIn(response.Data.Text("certificate"));
        }
        catch (VaultException failure)
        {
            // The policy or the mount is gone. A caller's key or names can cause a 400 or a 500, and the token's check finds an outage.
            if (failure.StatusCode is 403 or 404)
            {
                report?.Invoke(failure);
            }

            throw ApiRefusedException.Failed(failure.Message);
        }
    }

    public async Task<IReadOnlyList<string>> ListIssuersAsync(CancellationToken cancellationToken) =>
        (await FindAsync("issuers", "list=true", cancellationToken).ConfigureAwait(false))?.Data.Texts("keys") ?? [];

    /// <returns>The name of each key, by its ID.</returns>
    public async Task<Dictionary<string, string>> ListKeysAsync(CancellationToken cancellationToken)
    {
        VaultResponse? list = await FindAsync("keys", "list=true", cancellationToken).ConfigureAwait(false);
        JsonElement keys = list?.Data.Member("key_info") ?? default;
        return NamesIn(keys).ToDictionary(static id => id, id => keys.Member(id).Text("key_name"), StringComparer.Ordinal);
    }

    public async Task<(string KeyId, Lifetime Lifetime)> ReadIssuerAsync(string issuerId, CancellationToken cancellationToken)
    {
        JsonElement issuer = await SendAsync(HttpMethod.Get, "issuer/" + issuerId, body: null, cancellationToken).ConfigureAwait(false);
        using X509Certificate2 certificate = CertificateIn(issuer.Text("certificate"));
        return (issuer.Text("key_id"), Lifetime.Of(certificate));
    }

    public async Task<string> ReadDefaultIssuerAsync(CancellationToken cancellationToken) =>
        (await SendAsync(HttpMethod.Get, "config/issuers", body: null, cancellationToken).ConfigureAwait(false)).Text("default");

    public Task SetDefaultIssuerAsync(string issuerId, CancellationToken cancellationToken) =>
        PostAsync("config/issuers", new JsonObject { ["default"] = issuerId }, cancellationToken);

    public Task DeleteIssuerAsync(string issuerId, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Delete, "issuer/" + issuerId, body: null, cancellationToken);

    /// <summary>Vault refuses this while an issuer has the key.</summary>
    public Task DeleteKeyAsync(string keyId, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Delete, "key/" + keyId, body: null, cancellationToken);

    private static JsonObject CaFields(string role, string clusterId, TimeSpan ttl) => new()
    {
        ["common_name"] = CaNames.OfCa(role, CaSettings.VaultProvider, clusterId),
        ["exclude_cn_from_sans"] = true,
        ["uri_sans"] = SpiffeId.ForCa(CaSigner.TrustDomainOf(clusterId)).ToString(),
        ["ttl"] = Seconds(ttl),
    };

    private static string Seconds(TimeSpan duration) => ((long)duration.TotalSeconds).ToString(CultureInfo.InvariantCulture) + "s";

    private static string PemOf(byte[] signingRequest) => PemEncoding.WriteString("CERTIFICATE REQUEST", signingRequest);

    private static IEnumerable<string> NamesIn(JsonElement map) =>
        map.ValueKind == JsonValueKind.Object ? map.EnumerateObject().Select(static one => one.Name).Distinct(StringComparer.Ordinal) : [];

    private static async Task<T> RefuseOnFailureAsync<T>(Task<T> request)
    {
        try
        {
            return await request.ConfigureAwait(false);
        }
        catch (VaultException failure)
        {
            throw ApiRefusedException.Failed(failure.Message);
        }
    }

    /// <summary>Reads only paths that need no policy. The default issuer has a path of its own, which existing policies name.</summary>
    private async Task<string?> FindIssuerPathAsync(X509Certificate2 wanted, CancellationToken cancellationToken)
    {
        using X509Certificate2? current = await ReadCaAsync(cancellationToken).ConfigureAwait(false);
        if (current is not null && MeshRoots.AreSameCa(current, wanted))
        {
            return "root";
        }

        foreach (string id in (await ListIssuersAsync(cancellationToken).ConfigureAwait(false)).Take(IssuersMax))
        {
            JsonElement issuer = await SendAsync(HttpMethod.Get, $"issuer/{id}/json", body: null, cancellationToken).ConfigureAwait(false);
            using X509Certificate2 certificate = CertificateIn(issuer.Text("certificate"));
            if (MeshRoots.AreSameCa(certificate, wanted))
            {
                return "issuer/" + id;
            }
        }

        return null;
    }

    private X509Certificate2 CertificateIn(string pem) => CaCertificates.Parse(pem) is [var first, ..]
        ? first
        : throw ApiRefusedException.Failed($"Vault returned no certificate from {mount.Path}");

    private async Task<X509Certificate2> SignAsync(string path, JsonObject body, CancellationToken cancellationToken) =>
        CertificateIn((await PostAsync(path, body, cancellationToken).ConfigureAwait(false)).Text("certificate"));

    private Task<JsonElement> PostAsync(string path, JsonObject body, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Post, path, body, cancellationToken);

    private async Task<JsonElement> SendAsync(HttpMethod method, string path, JsonObject? body, CancellationToken cancellationToken)
    {
        var request = new VaultRequest(method, $"{mount.Path}/{path}") { Body = body, Namespace = mount.Namespace };
        return (await RefuseOnFailureAsync(client.SendAsync(request, cancellationToken)).ConfigureAwait(false)).Data;
    }

    private Task<VaultResponse?> FindAsync(string path, string query, CancellationToken cancellationToken)
    {
        var request = new VaultRequest(HttpMethod.Get, $"{mount.Path}/{path}") { Query = query, Namespace = mount.Namespace };
        return RefuseOnFailureAsync(client.FindAsync(request, cancellationToken));
    }
}
