using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Server.Certificates;

/// <summary>The CA's internal routes, which exist only on the RPC port.</summary>
public static class CaRpc
{
    internal const string StatusPath = "/v1/internal/connect/ca/status";
    internal const string InitializePath = "/v1/internal/connect/ca/initialize";
    internal const string LeafPath = "/v1/internal/connect/ca/leaf/";
    internal const string IntermediatePath = "/v1/internal/connect/ca/intermediate";

    /// <summary>Limits the size of certificates, which are sent in every handshake.</summary>
    private const int ServiceNameLengthMax = 512;

    /// <exception cref="ApiRefusedException">No leaf can have this name. Where Consul refuses it too, the text is Consul's.</exception>
    public static void ValidateServiceName(string service)
    {
        if (service.Length == 0)
        {
            throw ApiRefusedException.Failed("URI must be either service or agent");
        }

        if (service.Length > ServiceNameLengthMax)
        {
            throw ApiRefusedException.BadRequest(
                $"the name is too long: it has {service.Length} characters, and may have {ServiceNameLengthMax}");
        }

        if (service is "*" or "." or ".." || service.Any(static c => c == '/' || char.IsControl(c)))
        {
            throw ApiRefusedException.Failed("SPIFFE ID is not in the expected format: invalid service name");
        }
    }

    /// <param name="signingRequest">A PKCS #10 request. Only its key is used.</param>
    /// <exception cref="ApiRefusedException">The leader refused, or cannot be reached.</exception>
    public static async Task<SignedLeaf> SignLeafAsync(
        ApiHandler send, ApiSource source, string service, byte[] signingRequest, string token, CancellationToken cancellationToken)
    {
        var request = new ApiRequest { Method = "PUT", Path = LeafPath + service, Body = signingRequest, Token = token, Source = source };
        GoJsonValue leaf = GoJsonParser.Parse(await SendAsync(send, request, cancellationToken).ConfigureAwait(false));
        return new SignedLeaf(
            leaf["CertPEM"].Text, new LeafVersion(leaf["Issuer"].Text, leaf["DnsNames"].Text), JsonDecode.UInt(leaf["Index"], ".Index"));
    }

    internal static ApiResponse Respond(ApiRequest request, SignedLeaf leaf) => ApiResponse.Json(request, json =>
    {
        json.BeginObject();
        json.Name("CertPEM"u8);
        json.String(leaf.CertPem);
        json.Name("Issuer"u8);
        json.String(leaf.Version.Issuer);
        json.Name("DnsNames"u8);
        json.String(leaf.Version.DnsNames);
        json.Name("Index"u8);
        json.Number(leaf.Index);
        json.EndObject();
    });

    /// <exception cref="ApiRefusedException">The response is an error.</exception>
    internal static async Task<byte[]> SendAsync(ApiHandler send, ApiRequest request, CancellationToken cancellationToken)
    {
        using ApiResponse response = await send(request, cancellationToken).ConfigureAwait(false);
        return response.Status switch
        {
            200 => response.Body.ToArray(),
            404 => throw ApiRefusedException.Failed("a server is of a release without the service mesh; upgrade all servers first"),
            _ => throw ApiRefusedException.From(response),
        };
    }
}

/// <summary>The leader's response to a signing request.</summary>
/// <param name="CertPem">The leaf, followed by its chain.</param>
/// <param name="Index">Higher than that of every earlier leaf.</param>
public sealed record SignedLeaf(string CertPem, LeafVersion Version, ulong Index);
