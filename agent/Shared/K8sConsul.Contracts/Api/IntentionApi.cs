using System.Text.Json;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Contracts.Api;

/// <summary><c>/v1/connect/intentions</c>. Intentions are plain JSON here, like the entries of <see cref="ConfigEntryApi"/>.</summary>
public static class IntentionApi
{
    private const string Root = "/v1/connect/intentions";

    private static ConsulJsonContext Json => ConsulJsonContext.Default;

    public static ConsulRequest<List<JsonElement>> List(QueryOptions? options = null) =>
        ApiRequest.Get(Root, Json.ListJsonElement).With(options);

    public static ConsulRequest<JsonElement> Get(string id, QueryOptions? options = null) =>
        ApiRequest.Get($"{Root}/{id}", Json.JsonElement).With(options);

    /// <summary>The intentions that apply to a service, by precedence.</summary>
    /// <param name="by"><c>source</c> or <c>destination</c>.</param>
    public static ConsulRequest<List<JsonElement>> Match(string by, string name, QueryOptions? options = null) =>
        new ConsulRequest<List<JsonElement>>(
            "GET",
            Root + "/match",
            answer => Member(answer, name) is { ValueKind: JsonValueKind.Array } list ? [.. list.EnumerateArray()] : [])
            .With("by", by).With("name", name).With(options);

    /// <summary>Whether a connection would be allowed.</summary>
    public static ConsulRequest<bool> Check(string source, string destination, QueryOptions? options = null) =>
        new ConsulRequest<bool>("GET", Root + "/check", static answer => Member(answer, "Allowed").ValueKind == JsonValueKind.True)
            .With("source", source).With("destination", destination).With(options);

    /// <summary>The verdict when no rule matches. Null from HashiCorp's Consul, which does not report it.</summary>
    public static ConsulRequest<bool?> DefaultAllow(string source, string destination, QueryOptions? options = null) =>
        new ConsulRequest<bool?>("GET", Root + "/check", static answer =>
            Body(answer).TryGetProperty("DefaultAllow", out JsonElement allow) ? allow.ValueKind == JsonValueKind.True : null)
            .With("source", source).With("destination", destination).WithFlag("explain").With(options);

    /// <summary>Creates an intention that has an ID, and returns the ID.</summary>
    public static ConsulRequest<string> Create(ReadOnlyMemory<byte> json, QueryOptions? options = null) =>
        new ConsulRequest<string>("POST", Root, static answer => Member(answer, "ID").ToString()) { Body = json }.With(options);

    public static ConsulRequest<Nothing> Update(string id, ReadOnlyMemory<byte> json, QueryOptions? options = null) =>
        new ConsulRequest<Nothing>("PUT", $"{Root}/{id}", ApiRequest.ReadNothing) { Body = json }.With(options);

    public static ConsulRequest<Nothing> Delete(string id, QueryOptions? options = null) =>
        new ConsulRequest<Nothing>("DELETE", $"{Root}/{id}", ApiRequest.ReadNothing).With(options);

    /// <summary>Creates or replaces the intention of a pair of names. Needs Consul 1.9.</summary>
    public static ConsulRequest<Nothing> Upsert(
        string source, string destination, ReadOnlyMemory<byte> json, QueryOptions? options = null) =>
        new ConsulRequest<Nothing>("PUT", Root + "/exact", ApiRequest.ReadNothing) { Body = json }
            .With("source", source).With("destination", destination).With(options);

    /// <summary>Needs Consul 1.9.</summary>
    public static ConsulRequest<Nothing> DeleteExact(string source, string destination, QueryOptions? options = null) =>
        new ConsulRequest<Nothing>("DELETE", Root + "/exact", ApiRequest.ReadNothing)
            .With("source", source).With("destination", destination).With(options);

    private static JsonElement Body(ConsulAnswer answer) =>
        answer.RequireOk().ReadJson(Json.JsonElement) is { ValueKind: JsonValueKind.Object } body
            ? body
            : throw new ConsulException("the response is not a JSON object");

    private static JsonElement Member(ConsulAnswer answer, string name) =>
        Body(answer).TryGetProperty(name, out JsonElement member)
            ? member
            : throw new ConsulException($"the response has no member \"{name}\"");
}
