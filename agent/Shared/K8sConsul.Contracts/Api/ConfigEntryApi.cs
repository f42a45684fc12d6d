using System.Globalization;
using System.Text.Json;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Contracts.Api;

/// <summary><c>/v1/config</c>. Entries are plain JSON here, so that no field of any kind or version is lost.</summary>
public static class ConfigEntryApi
{
    private const string Root = "/v1/config";

    private static ConsulJsonContext Json => ConsulJsonContext.Default;

    /// <summary>Null if the entry does not exist.</summary>
    public static ConsulRequest<JsonElement?> Get(string kind, string name, QueryOptions? options = null) =>
        new ConsulRequest<JsonElement?>(
            "GET",
            $"{Root}/{kind}/{name}",
            static answer => answer.StatusCode == 404 ? null : answer.RequireOk().ReadJson(Json.JsonElement))
            .With(options);

    /// <summary>Fails if the entry does not exist.</summary>
    public static ConsulRequest<JsonElement> Read(string kind, string name, QueryOptions? options = null) =>
        ApiRequest.Get($"{Root}/{kind}/{name}", Json.JsonElement).With(options);

    /// <param name="kind">Empty for all kinds.</param>
    public static ConsulRequest<List<JsonElement>> List(string kind, QueryOptions? options = null) =>
        ApiRequest.Get($"{Root}/{kind}", Json.ListJsonElement).With(options);

    /// <summary>Creates or replaces an entry. False if <paramref name="cas"/> did not match.</summary>
    /// <param name="cas">The expected <c>ModifyIndex</c>; 0 if the entry must not exist; null for no condition.</param>
    public static ConsulRequest<bool> Set(ReadOnlyMemory<byte> json, ulong? cas = null, QueryOptions? options = null) =>
        new ConsulRequest<bool>("PUT", Root, static answer => answer.RequireOk().ReadJson(Json.Boolean)) { Body = json }
            .With("cas", cas?.ToString(CultureInfo.InvariantCulture)).With(options);

    /// <summary>False if <paramref name="cas"/> did not match. Consul before 1.11 ignores the condition.</summary>
    public static ConsulRequest<bool> Delete(string kind, string name, ulong? cas = null, QueryOptions? options = null) =>
        new ConsulRequest<bool>("DELETE", $"{Root}/{kind}/{name}", static answer => answer.RequireOk().BodyText.Trim() != "false")
            .With("cas", cas?.ToString(CultureInfo.InvariantCulture)).With(options);
}
